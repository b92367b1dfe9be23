package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Presence.Count;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Notification;
import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The presence of one topic: a set whose elements are the sessions. */
final class Topic implements Presence {
    private final Slot slot;
    private final Store store;
    private final Topics topics;
    private final List<Notification> watchers = new CopyOnWriteArrayList<>();

    /** As it was when somebody last asked. */
    private volatile PresenceState state;

    Topic(Slot slot, Store store, Topics topics) {
        this.slot = slot;
        this.store = store;
        this.topics = topics;
        this.state = nobody();
    }

    @Override
    public String topic() {
        return slot.key().name();
    }

    @Override
    public Session join(String key, Map<String, String> metadata) {
        return joined(key, metadata);
    }

    @Override
    public Session join(String key, Map<String, String> metadata, Duration lease) {
        long leaseNanos = Store.requirePositive("lease", lease).toNanos();
        LocalSession session = joined(key, metadata);
        session.endUnlessRenewedFor(leaseNanos);
        return session;
    }

    private LocalSession joined(String key, Map<String, String> metadata) {
        Entry entry = new Entry(Store.requireKey(key), topics.nextSession(), topics.self(), metadata);
        LocalSession session = new LocalSession(this, topics.alarms(), new PresenceElement(entry, 1));
        session.appear();
        return session;
    }

    @Override
    public List<Entry> list() {
        return state().entries();
    }

    @Override
    public List<Entry> list(String key) {
        return state().entries(key);
    }

    @Override
    public Count count() {
        return state().count();
    }

    @Override
    public Subscription subscribe(Consumer<Diff> listener) {
        return subscribe(Duration.ZERO, listener);
    }

    @Override
    public Subscription subscribe(Duration grace, Consumer<Diff> listener) {
        return subscribe(grace, Duration.ZERO, listener);
    }

    @Override
    public Subscription subscribe(Duration grace, Duration interval, Consumer<Diff> listener) {
        long graceNanos =
                grace.isZero() ? 0 : Store.requirePositive("grace", grace).toNanos();
        PresenceListener changes = new PresenceListener(this, graceNanos, listener);
        Notification notification = new Notification(topics.watching().executor(), interval, changes);
        watchers.add(notification);
        slot.watch(notification);
        return () -> {
            slot.unwatch(notification);
            watchers.remove(notification);
            notification.close();
        };
    }

    /** Who is there now. Several readers may compute it at the same time; each gets what is true when it asks. */
    PresenceState state() {
        PresenceState now = state.after(store.shard(slot.shard()).key(slot.key()), topics.shown());
        state = now;
        return now;
    }

    PresenceState nobody() {
        return PresenceState.none(slot.key());
    }

    Topics topics() {
        return topics;
    }

    /** The listeners have a reason to look again, though nothing was written. */
    void signal() {
        watchers.forEach(Notification::signal);
    }

    /** Writes a version of a session of this node, in the place of the one before if there was one. */
    void write(PresenceElement.Id session, byte[] element) {
        store.write(slot.shard(), shard -> shard.written(store.replica(), slot.key(), element, dots(session, shard)));
    }

    /** Ends a session of this node. */
    void remove(PresenceElement.Id session) {
        store.write(slot.shard(), shard -> shard.removed(store.replica(), dots(session, shard)));
    }

    private CausalContext dots(PresenceElement.Id session, Shard shard) {
        CausalContext.Builder dots = new CausalContext.Builder();
        shard.key(slot.key()).forEachStartingWith(session.prefix(), write -> dots.add(write.dot()));
        return dots.build();
    }
}
