package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The one subscription to a presence topic that all its streams on this node share. It exists while any of them is
 * open. All streams get the same list object, so it is encoded once.
 *
 * <p>The list is built from the diffs, not from {@link Presence#list}. That method could return a session which leaves
 * again before the next diff, and then no diff would report that it left.
 */
final class PresenceRoom {
    /** The minimum time between two lists, so that a burst of joins does not send every client one list per join. */
    static final Duration INTERVAL = Duration.ofMillis(250);

    private static final Map<Presence, PresenceRoom> OPEN_ROOMS = new ConcurrentHashMap<>();

    /** A key and the metadata of each of its sessions. The components are the JSON that a page gets. */
    record Member(String key, List<Map<String, String>> sessions) {}

    record Snapshot(long version, List<Member> members, Set<String> sessionIds) {}

    private final Presence topic;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

    /** The metadata by key and session ID. Used only by {@link #onDiff}, whose calls are serial. */
    private final Map<String, Map<String, Map<String, String>>> sessionsByKey = new TreeMap<>();

    private volatile Snapshot snapshot = new Snapshot(0, List.of(), Set.of());

    /** Guarded by this room's entry in {@link #OPEN_ROOMS}. */
    private @Nullable Subscription subscription;

    private PresenceRoom(Presence topic) {
        this.topic = topic;
    }

    /** Returns the topic's room, which runs the listener after each new snapshot. The listener must not throw. */
    static PresenceRoom addListener(Presence topic, Runnable listener) {
        return OPEN_ROOMS.compute(topic, (unused, open) -> {
            PresenceRoom room = open;
            if (room == null) {
                room = new PresenceRoom(topic);
                room.subscription = topic.subscribe(Duration.ZERO, INTERVAL, room::onDiff);
            }
            room.listeners.add(listener);
            return room;
        });
    }

    void removeListener(Runnable listener) {
        OPEN_ROOMS.compute(topic, (unused, open) -> {
            listeners.remove(listener);
            if (!listeners.isEmpty()) {
                return this;
            }
            Objects.requireNonNull(subscription).close();
            return null;
        });
    }

    Snapshot snapshot() {
        return snapshot;
    }

    private void onDiff(Presence.Diff diff) {
        for (Presence.Change left : diff.left()) {
            sessionsByKey.computeIfPresent(left.entry().key(), (key, sessions) -> {
                sessions.remove(left.entry().session());
                return sessions.isEmpty() ? null : sessions;
            });
        }
        for (Presence.Change joined : diff.joined()) {
            Presence.Entry entry = joined.entry();
            sessionsByKey.computeIfAbsent(entry.key(), key -> new TreeMap<>()).put(entry.session(), entry.metadata());
        }
        List<Member> members = new ArrayList<>();
        Set<String> sessionIds = new HashSet<>();
        sessionsByKey.forEach((key, sessions) -> {
            members.add(new Member(key, List.copyOf(sessions.values())));
            sessionIds.addAll(sessions.keySet());
        });
        snapshot = new Snapshot(snapshot.version() + 1, members, sessionIds);
        listeners.forEach(Runnable::run);
    }
}
