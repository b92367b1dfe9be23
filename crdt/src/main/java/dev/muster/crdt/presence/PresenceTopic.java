package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Presence.Count;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CoalescingNotifier;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.HeldWrites;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;

/** Implements {@link Presence} for one topic, as a replicated set whose elements are the sessions. */
final class PresenceTopic implements Presence {
    private final KeySlot slot;
    private final CrdtStore store;
    private final PresenceTopics topics;
    private final List<CoalescingNotifier> listeners = new CopyOnWriteArrayList<>();

    /** The state computed by the most recent read. */
    private volatile PresenceState cachedState;

    PresenceTopic(KeySlot slot, CrdtStore store, PresenceTopics topics) {
        this.slot = slot;
        this.store = store;
        this.topics = topics;
        this.cachedState = emptyState();
    }

    @Override
    public String topic() {
        return slot.key().name();
    }

    @Override
    public Session join(String key, Map<String, String> metadata) {
        return startSession(key, metadata);
    }

    @Override
    public Session join(String key, Map<String, String> metadata, Duration lease) {
        long leaseNanos = CrdtStore.requireValidDuration("lease", lease).toNanos();
        LocalSession session = startSession(key, metadata);
        session.enforceLease(leaseNanos);
        return session;
    }

    private LocalSession startSession(String key, Map<String, String> metadata) {
        Entry entry = new Entry(CrdtStore.requireValidKey(key), topics.nextSessionId(), topics.self(), metadata);
        LocalSession session = new LocalSession(this, topics.timers(), new PresenceElement(entry, 1));
        session.publish();
        return session;
    }

    @Override
    public List<Entry> list() {
        return visibleState().entries();
    }

    @Override
    public List<Entry> list(String key) {
        return visibleState().entries(key);
    }

    @Override
    public Count count() {
        return visibleState().count();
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
        long graceNanos = grace.isZero()
                ? 0
                : CrdtStore.requireValidDuration("grace", grace).toNanos();
        PresenceListener presenceListener = new PresenceListener(this, graceNanos, listener);
        HandleContext context = topics.handleContext();
        CoalescingNotifier notifier = context.newNotifier(interval, context.reportingEnd(listener, presenceListener));
        listeners.add(notifier);
        slot.addListener(notifier);
        return () -> {
            slot.removeListener(notifier);
            listeners.remove(notifier);
            notifier.close();
        };
    }

    /**
     * Returns the current sessions. Concurrent readers may each compute the state, and each gets a result that was
     * current during its call.
     */
    PresenceState currentState() {
        PresenceState current =
                cachedState.updatedTo(store.shard(slot.shardNumber()).key(slot.key()), topics.visibleNodes());
        cachedState = current;
        return current;
    }

    private PresenceState visibleState() {
        HeldWrites held = HeldWrites.ifAny(store);
        return held != null && held.hasWritten(slot.shardNumber())
                ? currentState().updatedTo(held.shard(slot.shardNumber()).key(slot.key()), topics.visibleNodes())
                : currentState();
    }

    PresenceState emptyState() {
        return PresenceState.empty(slot.key());
    }

    PresenceTopics topics() {
        return topics;
    }

    /**
     * Makes the listeners check for changes that are not caused by a write, such as a hidden node or an expired grace
     * period.
     */
    void signalListeners() {
        listeners.forEach(CoalescingNotifier::signal);
    }

    /** Writes a version of a local session, replacing the previous version if there is one. */
    void writeSession(LocalSession owner, PresenceElement.SessionId session, byte[] element) {
        Function<Shard, Delta> write =
                shard -> shard.written(store.replica(), slot.key(), element, dotsOfSession(session, shard));
        HeldWrites held = HeldWrites.forNewWrite(store);
        if (held == null) {
            store.write(slot.shardNumber(), write);
        } else {
            held.preview(slot.shardNumber(), write);
            held.hold(owner::publish);
        }
    }

    void removeSession(PresenceElement.SessionId session) {
        // Even a handler's removal is not held. A closed session cannot reopen, so a discarded one would stay visible.
        Function<Shard, Delta> removal = shard -> shard.removed(store.replica(), dotsOfSession(session, shard));
        store.write(slot.shardNumber(), removal);
        HeldWrites held = HeldWrites.ifAny(store);
        if (held != null) {
            held.preview(slot.shardNumber(), removal);
        }
    }

    private CausalContext dotsOfSession(PresenceElement.SessionId session, Shard shard) {
        CausalContext.Builder dots = new CausalContext.Builder();
        shard.key(slot.key())
                .forEachStartingWith(session.encodedPrefix(), writeSession -> dots.add(writeSession.dot()));
        return dots.build();
    }
}
