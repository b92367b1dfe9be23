package dev.muster.runtime.web;

import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.crdt.causal.Key;
import dev.muster.membership.Subscription;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A source of the members of a presence topic, as whole lists or as diffs. A list is built only if a client needs it.
 *
 * <p>The members are taken from the diffs, not from {@link Presence#list}. That method could return a session which
 * leaves again before the next diff, and then no diff would report that it left.
 */
final class PresenceRoom extends SharedSource<Presence.Diff> {
    /** Eight seconds of changes. A client that is further behind gets the whole list. */
    static final int KEPT_DIFFS = 32;

    /** A key and the metadata of each of its sessions. The components are the JSON that a page gets. */
    record Member(String key, List<Map<String, String>> sessions) {}

    /** The new state of each key that has changed. With {@code reset}, all other keys have left. */
    record Changes(boolean reset, List<Member> members, List<String> left) {}

    record Of(Presence topic, boolean sendsDiffs, Duration grace) implements RoomKey {
        Of(Presence topic, boolean sendsDiffs) {
            this(topic, sendsDiffs, Duration.ZERO);
        }

        @Override
        public Key withGrace(Duration period) {
            return new Of(topic, sendsDiffs, period);
        }

        @Override
        public SharedSource<?> newSource() {
            return new PresenceRoom(this);
        }
    }

    private final Of room;

    /** The metadata by key and session ID. */
    @GuardedBy("this")
    private final Map<String, Map<String, Map<String, String>>> sessionsByKey = new TreeMap<>();

    @GuardedBy("this")
    private final Map<Long, Element> recentDiffs = new HashMap<>();

    @GuardedBy("this")
    private long version;

    @GuardedBy("this")
    private @Nullable Element whole;

    private PresenceRoom(Of room) {
        this.room = room;
    }

    @Override
    Subscription subscribe() {
        return room.topic().subscribe(room.grace(), INTERVAL, this);
    }

    @Override
    synchronized boolean update(Presence.Diff diff) {
        Set<String> changedKeys = new TreeSet<>();
        for (Presence.Change left : diff.left()) {
            changedKeys.add(left.entry().key());
            sessionsByKey.computeIfPresent(left.entry().key(), (key, sessions) -> {
                sessions.remove(left.entry().session());
                return sessions.isEmpty() ? null : sessions;
            });
        }
        for (Presence.Change joined : diff.joined()) {
            Presence.Entry entry = joined.entry();
            changedKeys.add(entry.key());
            sessionsByKey.computeIfAbsent(entry.key(), key -> new TreeMap<>()).put(entry.session(), entry.metadata());
        }
        version++;
        whole = null;
        if (room.sendsDiffs() && version > 1) {
            List<Member> members = membersOf(changedKeys);
            changedKeys.removeIf(sessionsByKey::containsKey);
            recentDiffs.put(version, new Element(version, new Changes(false, members, List.copyOf(changedKeys))));
            recentDiffs.remove(version - KEPT_DIFFS);
        }
        return true;
    }

    @Override
    synchronized @Nullable Element next(long clientVersion, Presence.@Nullable Entry ownSession) {
        if (clientVersion == version || (ownSession != null && !contains(ownSession))) {
            return null;
        }
        Element diff = recentDiffs.get(clientVersion + 1);
        if (diff != null) {
            return diff;
        }
        if (whole == null) {
            List<Member> members = membersOf(sessionsByKey.keySet());
            whole = new Element(version, room.sendsDiffs() ? new Changes(true, members, List.of()) : members);
        }
        return whole;
    }

    @GuardedBy("this")
    private boolean contains(Presence.Entry entry) {
        return sessionsByKey.getOrDefault(entry.key(), Map.of()).containsKey(entry.session());
    }

    @GuardedBy("this")
    private List<Member> membersOf(Set<String> keys) {
        List<Member> members = new ArrayList<>();
        for (String key : keys) {
            Map<String, Map<String, String>> sessions = sessionsByKey.get(key);
            if (sessions != null) {
                members.add(new Member(key, List.copyOf(sessions.values())));
            }
        }
        return members;
    }
}
