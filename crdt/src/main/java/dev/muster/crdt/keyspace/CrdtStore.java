package dev.muster.crdt.keyspace;

import dev.muster.crdt.AWMap;
import dev.muster.crdt.LWWRegister;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.TooLarge;
import dev.muster.crdt.WrongType;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DeltaSplitter;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.ShardHandOver;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.element.SetAliases;
import dev.muster.membership.threads.ClockRange;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Holds all CRDT shards of this node. It is shared by the handles, which write from any thread, and the replicator
 * actor.
 *
 * <p>Shards are immutable, so reads are wait-free. Writers to the same shard take a lock for the duration of one join.
 * Listeners are signaled after the lock is released.
 */
public final class CrdtStore implements Keyspace {
    public static final int MAX_KEY_BYTES = 1 << 10;
    public static final int MAX_ELEMENT_BYTES = 64 << 10;

    /** The limit for user-supplied durations, which keeps nanosecond deadlines from overflowing. */
    private static final int MAX_DURATION_DAYS = 100;

    /** The number of characters of an oversized key that the error message shows. */
    private static final int KEY_CHARACTERS_IN_ERROR = 32;

    private final long replica;
    private final HybridClock clock;
    private final LongSupplier wallMillis;
    private final ClockRange wallClock;
    private final List<ShardHolder> holders = new ArrayList<>();
    private final WeakValueMap<Key, KeySlot> slots = new WeakValueMap<>();

    /** Strong references to the slots that have listeners, because subscribers need not keep their handles. */
    private final Set<KeySlot> watchedSlots = ConcurrentHashMap.newKeySet();

    private final SetAliases aliases = new SetAliases();
    private final Queue<CounterSlot> dirtyCounters = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable Runnable> wakeUp = new AtomicReference<>();
    private volatile @Nullable SettledReplicas settled;
    private final WriteGate gate = new WriteGate();

    /** The current state of one shard, with its lock. */
    private static final class ShardHolder {
        /** Written under the lock and read without it. */
        private volatile Shard shard = Shard.EMPTY;

        /** Whether this node has written to the shard since the last flush. */
        private volatile boolean isDirty;

        /** The lock is fair, so that waiting threads can run between the steps of a large operation. */
        private final ReentrantLock lock = new ReentrantLock(true);

        private final UnacknowledgedWrites unacknowledged;

        /** Written under the lock; see {@link Keyspace#shortestTimeToLiveMillis}. */
        private volatile long shortestTimeToLiveMillis = Long.MAX_VALUE;

        ShardHolder(long replica) {
            this.unacknowledged = new UnacknowledgedWrites(replica);
        }

        /**
         * Runs the action under the lock. It barges ahead of queued threads if the lock is free, which is much faster
         * under contention.
         */
        <T> T withLock(Supplier<T> action) {
            if (!lock.tryLock()) {
                lock.lock();
            }
            try {
                return action.get();
            } finally {
                lock.unlock();
            }
        }

        /** Returns once all threads that are currently waiting for the lock have had their turn. */
        @SuppressWarnings("LockNotBeforeTry") // No code runs while the lock is held.
        void yieldToWaiters() {
            lock.lock();
            lock.unlock();
        }
    }

    /** Creates an empty store whose wall clock is never wrong. */
    public CrdtStore(long replica, HybridClock clock, LongSupplier wallMillis) {
        this(replica, clock, wallMillis, ClockRange.exactly(wallMillis));
    }

    /**
     * Creates an empty store.
     *
     * @param replica the uid of this node's incarnation
     * @param clock the clock for register timestamps, which must not be used elsewhere afterward
     */
    public CrdtStore(long replica, HybridClock clock, LongSupplier wallMillis, ClockRange wallClock) {
        this.wallClock = wallClock;
        this.replica = replica;
        this.clock = clock;
        this.wallMillis = wallMillis;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            holders.add(new ShardHolder(replica));
        }
    }

    public long replica() {
        return replica;
    }

    /**
     * Returns the key's slot, creating it if needed. All handles on a key share one slot, which is a
     * {@link CounterSlot} for counters.
     */
    public KeySlot slot(Key key) {
        KeySlot found = slots.get(key);
        return found != null ? found : createSlot(key);
    }

    public SetAliases aliases() {
        return aliases;
    }

    public CounterSlot counterSlot(Key key) {
        return (CounterSlot) slot(key);
    }

    private KeySlot createSlot(Key key) {
        ShardHolder holder = holders.get(key.shard());
        return holder.withLock(() -> {
            requireNoOtherType(holder.shard, key);
            return slots.computeIfAbsent(key, k -> {
                KeySlot slot = k.type().isCounter()
                        ? new CounterSlot(k, watchedSlots, replica, gate, this::onCounterDirty)
                        : new KeySlot(k, watchedSlots);
                slot.onShardUpdated(holder.shard);
                return slot;
            });
        });
    }

    private void onCounterDirty(CounterSlot slot) {
        dirtyCounters.add(slot);
        wakeReplicator();
    }

    /** Sets the action that the next local write runs once. It must not block. Null removes it. */
    public void setWakeUp(@Nullable Runnable action) {
        wakeUp.set(action);
    }

    /** Runs the action of {@link #setWakeUp}, if there is one. The new work must already be visible. */
    public void wakeReplicator() {
        Runnable action = wakeUp.get() == null ? null : wakeUp.getAndSet(null);
        if (action != null) {
            action.run();
        }
    }

    private void requireNoOtherType(Shard shard, Key key) {
        for (Key.Type type : Key.Type.values()) {
            Key other = new Key(key.name(), type);
            boolean isOther = type != key.type() && type != Key.Type.PRESENCE && key.type() != Key.Type.PRESENCE;
            if (isOther && hasValue(shard, other) && !hasValue(shard, key)) {
                throw new WrongType(key.name(), key.type().name(), type.name());
            }
        }
    }

    private boolean hasValue(Shard shard, Key key) {
        return AWMap.isThere(shard, shard.key(key))
                || (slots.get(key) instanceof CounterSlot counter && counter.isDirty());
    }

    /** Deletes a value by removing all its writes that this node has observed. */
    public void delete(Key key) {
        delete(key.shard(), shard -> ValueDeletion.ofKey(shard, key));
        if (key.map() == null) {
            update(
                    key.shard(),
                    shard -> shard.removed(
                            replica,
                            shard.key(HiddenKeys.timeToLive(key.name())).dots()));
        }
    }

    /** Sets the time to live of a top-level key in milliseconds, or zero for a key that never expires. */
    public void setTimeToLive(Key key, long millis) {
        if (key.map() != null) {
            throw new UnsupportedOperationException(
                    "[" + key.field() + "] is a field of a map, and only top-level keys expire");
        }
        if (!HiddenKeys.canExpire(key.name())) {
            throw new TooLarge("a key that expires", MAX_KEY_BYTES, MAX_KEY_BYTES - 1);
        }
        update(key.shard(), shard -> {
            LWWRegister register = LWWRegister.in(shard, HiddenKeys.timeToLive(key.name()));
            return register.written(
                    nextTimestampAfter(register.time()),
                    replica,
                    ByteBuffer.allocate(Long.BYTES).putLong(millis).array());
        });
    }

    /**
     * Performs an application's write, like {@link #write}. That of a handler is {@linkplain HeldWrites held}, so its mutator
     * runs twice.
     *
     * @throws IllegalStateException if the node has stopped
     */
    public void update(int shardNumber, Function<Shard, Delta> mutator) {
        HeldWrites held = holdingWrites();
        if (held != null) {
            held.preview(shardNumber, mutator);
            held.hold(() -> update(shardNumber, mutator));
            return;
        }
        write(shardNumber, shard -> {
            gate.requireOpen();
            Delta delta = mutator.apply(shard);
            return shortestTimeToLiveMillis(shardNumber) == Long.MAX_VALUE ? delta : withoutExpiryStamps(shard, delta);
        });
    }

    /**
     * Like {@link #update}, for a write that depends on the key's value. The planner is the application's code, so it runs
     * without the lock, and again if the key has changed before its write.
     */
    public void readAndUpdate(Key key, Function<Shard, Function<Shard, Delta>> planner) {
        HeldWrites held = holdingWrites();
        if (held != null) {
            held.release("update()"); // After the commit, the planner would see another state of its entity.
        }
        boolean[] isUnchanged = {false};
        while (!isUnchanged[0]) {
            Shard read = shard(key.shard());
            Function<Shard, Delta> mutator = planner.apply(read);
            update(key.shard(), shard -> {
                isUnchanged[0] = shard.key(key).dots().equals(read.key(key).dots());
                return isUnchanged[0] ? mutator.apply(shard) : Delta.EMPTY;
            });
        }
    }

    /**
     * Lets a removal also remove the stamps of its keys. It could otherwise restore the state that a stamp describes.
     */
    private Delta withoutExpiryStamps(Shard shard, Delta delta) {
        if (!delta.writes().isEmpty()) {
            return delta;
        }
        CausalContext.Builder stamps = new CausalContext.Builder();
        shard.forEachWrite(delta.replaced(), write -> {
            stamps.add(shard.key(HiddenKeys.expiryStamp(write.key().topLevelName()))
                    .dots());
            return true;
        });
        return shard.together(List.of(current -> delta, current -> current.removed(replica, stamps.build())));
    }

    private @Nullable HeldWrites holdingWrites() {
        gate.requireOpen();
        return HeldWrites.forNewWrite(this);
    }

    /** Returns a shard as the application sees it on the calling thread, which includes the held writes of a handler. */
    public Shard visibleShard(int shardNumber) {
        HeldWrites held = HeldWrites.ifAny(this);
        return held == null ? shard(shardNumber) : held.shard(shardNumber);
    }

    /** Performs an application's addition to a counter. */
    public void addToCounter(CounterSlot slot, long amount) {
        HeldWrites held = amount == 0 ? null : holdingWrites();
        if (held == null) {
            slot.add(amount);
            return;
        }
        held.previewLazily(slot.shardNumber(), shard -> {
            PNCounter counter = PNCounter.in(shard, slot.key());
            return counter.totalled(replica, counter.total(replica) + amount);
        });
        held.hold(() -> slot.add(amount));
    }

    /** Returns the value of a counter in the {@link #visibleShard}. */
    public long visibleValue(CounterSlot slot) {
        HeldWrites held = HeldWrites.ifAny(this);
        return held != null && held.hasWritten(slot.shardNumber())
                ? PNCounter.in(held.shard(slot.shardNumber()), slot.key()).value()
                : slot.value();
    }

    /** Makes all further writes of the application fail. */
    public void refuseUpdates() {
        gate.close();
    }

    /** Returns this node's unacknowledged writes by shard. They include every write that returns normally. */
    public SortedMap<Integer, ShardHandOver> collectHandOver() {
        gate.seal();
        flushCounters();
        SortedMap<Integer, ShardHandOver> parts = new TreeMap<>();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            ShardHolder holder = holders.get(shardNumber);
            ShardHandOver part = holder.withLock(() -> holder.unacknowledged.toHandOver(holder.shard));
            if (!part.dots().isEmpty()) {
                parts.put(shardNumber, part);
            }
        }
        return parts;
    }

    /**
     * Deletes the values that the planner selects from the shard's current state. Planning takes no lock, and other
     * threads can write between the steps.
     */
    public void delete(int shardNumber, Function<Shard, ValueDeletion> planner) {
        HeldWrites held = holdingWrites();
        if (held != null) {
            planner.apply(held.shard(shardNumber)).toSteps(replica).forEach(step -> held.preview(shardNumber, step));
            held.hold(() -> delete(shardNumber, planner));
            return;
        }
        flushCounters();
        for (Function<Shard, Delta> step : planner.apply(shard(shardNumber)).toSteps(replica)) {
            holders.get(shardNumber).yieldToWaiters();
            update(shardNumber, step);
        }
    }

    /** Removes all presence sessions that joined on this node. */
    public void removeLocalPresenceSessions() {
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            write(shardNumber, shard -> {
                CausalContext.Builder sessions = new CausalContext.Builder();
                shard.forEachOwnedWrite(shard.context().by(replica), write -> {
                    if (write.key().type() == Key.Type.PRESENCE) {
                        sessions.add(write.dot());
                    }
                });
                return shard.removed(replica, sessions.build());
            });
        }
    }

    /** Undoes all additions to the counter that this node has observed. */
    public void resetCounter(CounterSlot slot) {
        Function<Shard, Delta> reset = shard -> PNCounter.in(shard, slot.key()).reset(replica);
        HeldWrites held = holdingWrites();
        if (held != null) {
            held.preview(slot.shardNumber(), reset);
            held.hold(() -> resetCounter(slot));
            return;
        }
        flushCounters();
        update(slot.shardNumber(), reset);
    }

    /**
     * Ensures that all counter additions made before this call are in the shards, whether this thread or another one
     * writes them.
     */
    public void flushCounters() {
        synchronized (dirtyCounters) {
            // Do not loop until the queue is empty: a busy counter is enqueued again before its write finishes.
            for (int remaining = dirtyCounters.size(); remaining > 0; remaining--) {
                CounterSlot slot = dirtyCounters.remove();
                write(slot.shardNumber(), slot::drainToDelta);
            }
        }
    }

    /** Returns how many writes this node has made, after flushing the pending counter additions. */
    public long writeCount() {
        flushCounters();
        return holders.stream()
                .mapToLong(holder -> holder.shard.context().last(replica))
                .sum();
    }

    /** Returns the timestamp for a write that overwrites a register value written at {@code replaced}. */
    public HybridTime nextTimestampAfter(HybridTime replaced) {
        synchronized (clock) {
            return clock.next(wallMillis.getAsLong(), replaced);
        }
    }

    /**
     * Flushes pending counter additions, then reports each shard that this node has written to since the previous call.
     */
    public void drainDirtyShards(IntConsumer onDirtyShard) {
        flushCounters();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            ShardHolder holder = holders.get(shardNumber);
            if (holder.isDirty) {
                holder.isDirty = false;
                onDirtyShard.accept(shardNumber);
            }
        }
    }

    @Override
    public Shard shard(int shardNumber) {
        return holders.get(shardNumber).shard;
    }

    @Override
    public void write(int shardNumber, Function<Shard, Delta> mutator) {
        ShardHolder holder = holders.get(shardNumber);
        signalChangedKeys(holder.withLock(() -> {
            Delta delta = mutator.apply(holder.shard);
            if (delta.isEmpty()) {
                return Set.of();
            }
            holder.unacknowledged.onWrite(holder.shard, delta);
            Set<Key> changed = applyDelta(holder, delta);
            holder.isDirty = true;
            wakeReplicator();
            return changed;
        }));
    }

    @Override
    public void join(int shardNumber, Delta delta) {
        for (Write write : delta.writes()) {
            if (write.key().type() == Key.Type.REGISTER) {
                synchronized (clock) {
                    clock.observe(wallMillis.getAsLong(), LWWRegister.timeOf(write.content()));
                }
            }
        }
        ShardHolder holder = holders.get(shardNumber);
        for (Delta step : DeltaSplitter.split(delta)) {
            holder.yieldToWaiters();
            signalChangedKeys(holder.withLock(() -> applyDelta(holder, step)));
        }
    }

    @Override
    public void dropReplacements(int shardNumber, CausalContext dots) {
        ShardHolder holder = holders.get(shardNumber);
        holder.withLock(() -> {
            holder.unacknowledged.onDiscardingRecords(holder.shard, dots);
            holder.shard = holder.shard.withoutReplacementsIn(dots);
            return holder.shard;
        });
    }

    @Override
    public void dropInheritedDots(int shardNumber, Shard earlier, CausalContext dots) {
        ShardHolder holder = holders.get(shardNumber);
        CausalContext inherited = earlier.replacedBy(dots);
        holder.withLock(() -> {
            holder.unacknowledged.onDiscardingRecords(earlier, dots);
            CausalContext later = holder.shard.context().by(replica).subtract(earlier.context());
            holder.shard = holder.shard.withShorterRecords(later, inherited);
            return holder.shard;
        });
    }

    @Override
    public void acknowledge(int shardNumber, UnaryOperator<CausalContext> selector) {
        ShardHolder holder = holders.get(shardNumber);
        holder.withLock(() -> {
            CausalContext dots = holder.unacknowledged.dotsIn(holder.shard);
            if (!dots.isEmpty()) {
                holder.unacknowledged.acknowledge(selector.apply(dots));
            }
            return dots;
        });
    }

    @Override
    public long shortestTimeToLiveMillis(int shardNumber) {
        return holders.get(shardNumber).shortestTimeToLiveMillis;
    }

    @Override
    public ClockRange wallClock() {
        return wallClock;
    }

    @Override
    public void setSettledReplicas(SettledReplicas settledReplicas) {
        settled = settledReplicas;
    }

    /** Returns the departed replicas about which all members are in sync; see {@link SettledReplicas}. */
    public SortedSet<Long> settledReplicaIds() {
        SettledReplicas settledNow = settled;
        return settledNow == null ? Collections.emptySortedSet() : settledNow.replicas();
    }

    /**
     * Creates a session token that covers this node's view of the key. Pending counter additions, including those in
     * maps, are flushed first so that the token covers them.
     */
    public SessionToken createToken(KeySlot slot) {
        HeldWrites held = HeldWrites.ifAny(this);
        if (held != null && held.hasWritten(slot.shardNumber())) {
            held.release("token()");
        }
        flushCounters();
        Shard now = shard(slot.shardNumber());
        SettledReplicas settledNow = settled;
        CausalContext seen = settledNow == null ? now.context() : now.context().without(settledNow.replicas());
        // A map's values have their own keys, so the hash of the map's key does not reflect changes to them.
        boolean isMap = slot.key().type() == Key.Type.MAP;
        return new SessionToken(
                new TreeMap<>(Map.of(slot.shardNumber(), seen.filled())),
                isMap ? 0 : now.key(slot.key()).hash());
    }

    /**
     * Returns the shards of the token for which this node lacks writes, or {@link SessionToken#NONE} if there are none.
     * Until the node has synchronized with all members, it conservatively returns the whole token.
     */
    public SessionToken missingPartOf(SessionToken token) {
        if (settled == null) {
            return token;
        }
        SortedMap<Integer, CausalContext> missing = new TreeMap<>(token.seen());
        missing.entrySet()
                .removeIf(part -> part.getValue().leq(shard(part.getKey()).context()));
        return missing.isEmpty() ? SessionToken.NONE : new SessionToken(missing, 0);
    }

    /** Signals the listeners of all keys, whether or not their values have changed. */
    public void signalAllListeners() {
        watchedSlots.forEach(KeySlot::signalListeners);
    }

    private Set<Key> applyDelta(ShardHolder holder, Delta delta) {
        Shard.Joined joined = holder.shard.join(delta);
        holder.shard = joined.shard();
        for (Write write : delta.writes()) {
            if (HiddenKeys.isExpiry(write.key())) {
                long millis = write.key().type() == Key.Type.REGISTER ? HiddenKeys.millisIn(write) : 0;
                holder.shortestTimeToLiveMillis =
                        Math.min(holder.shortestTimeToLiveMillis, millis > 0 ? millis : Long.MAX_VALUE - 1);
            }
        }
        for (Key key : joined.changed()) {
            KeySlot slot = slots.get(key);
            if (slot != null) {
                slot.onShardUpdated(holder.shard);
            }
        }
        return joined.changed();
    }

    private void signalChangedKeys(Set<Key> changed) {
        for (Key key : changed) {
            for (Key current = key; current != null; current = current.map()) {
                KeySlot slot = slots.get(current);
                if (slot != null) {
                    slot.signalListeners();
                }
            }
        }
    }

    /** Validates a user-supplied name and returns its key, nested in {@code map} unless that is null. */
    public static Key requireValidKey(@Nullable Key map, String name, Key.Type type) {
        requireValidKey(name);
        Key key = map == null ? new Key(name, type) : map.in(name, type);
        int bytes = key.name().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_KEY_BYTES) {
            throw new TooLarge("key [" + name + "], including the keys of its enclosing maps,", bytes, MAX_KEY_BYTES);
        }
        return key;
    }

    /** Validates that a user-supplied key is non-empty, within the size limit, and well-formed text without U+0000. */
    public static String requireValidKey(String key) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > MAX_KEY_BYTES) {
            throw new TooLarge(
                    "key [" + Unicode.abbreviate(key, KEY_CHARACTERS_IN_ERROR) + "]", bytes.length, MAX_KEY_BYTES);
        }
        if (bytes.length == 0) {
            throw new InvalidInputException("key must have at least 1 byte, had none");
        }
        if (key.indexOf(Key.DIVIDER) >= 0) {
            throw new InvalidInputException("key must not contain U+0000");
        }
        if (!new String(bytes, StandardCharsets.UTF_8).equals(key)) {
            throw new InvalidInputException("key must be text that UTF-8 can represent");
        }
        return key;
    }

    /** Validates that a user-supplied duration is positive and at most 100 days. */
    public static Duration requireValidDuration(String name, Duration duration) {
        if (duration.isNegative() || duration.isZero() || duration.compareTo(Duration.ofDays(MAX_DURATION_DAYS)) > 0) {
            throw new IllegalArgumentException(
                    name + " must be positive and at most " + MAX_DURATION_DAYS + " days, was " + duration);
        }
        return duration;
    }

    /** Validates the size of an encoded element. The key is used only in the error message. */
    public static byte[] requireValidElement(String key, byte[] bytes) {
        if (bytes.length > MAX_ELEMENT_BYTES) {
            throw new TooLarge("an element of [" + key + "]", bytes.length, MAX_ELEMENT_BYTES);
        }
        return bytes;
    }
}
