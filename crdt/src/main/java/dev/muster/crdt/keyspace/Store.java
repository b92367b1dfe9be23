package dev.muster.crdt.keyspace;

import dev.muster.crdt.AWMap;
import dev.muster.crdt.LWWRegister;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.TooLarge;
import dev.muster.crdt.WrongType;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Steps;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.Unicode;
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
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All shards of this node, shared by the handles, which write from any thread, and the replicator actor. Reads are wait-free on
 * immutable shards; writers to one shard exclude each other for the length of one join.
 */
public final class Store implements Keyspace {
    public static final int KEY_BYTES = 1 << 10;
    public static final int ELEMENT_BYTES = 64 << 10;

    /** In nanoseconds, added to any time of this process, it is still a number. */
    private static final int LONGEST_DAYS = 100;

    /** Of a key that is too large, the error shows so much. */
    private static final int SHOWN_CHARACTERS = 32;

    private final long replica;
    private final HybridClock clock;
    private final LongSupplier wallMillis;
    private final List<Place> places = new ArrayList<>();
    private final WeakValues<Key, Slot> slots = new WeakValues<>();

    /** The slots that somebody watches, who need not hold them. */
    private final Set<Slot> watched = ConcurrentHashMap.newKeySet();

    private final Queue<CounterSlot> dirtyCounters = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Settled settled;

    /** Where one shard is. */
    private static final class Place {
        /** Written under the lock, read without. */
        private volatile Shard shard = Shard.EMPTY;

        /** Whether this node has written to it since the last flush. */
        private volatile boolean isDirty;

        /** Fair, for the sake of those who wait while something takes many steps. */
        private final ReentrantLock lock = new ReentrantLock(true);

        /** Goes before those who wait if the lock is free, which is much faster when threads contend. */
        <T> T locked(Supplier<T> action) {
            if (!lock.tryLock()) {
                lock.lock();
            }
            try {
                return action.get();
            } finally {
                lock.unlock();
            }
        }

        /** Returns when all who wait now have had their turn. */
        @SuppressWarnings("LockNotBeforeTry") // nothing is done while it is held
        void giveWay() {
            lock.lock();
            lock.unlock();
        }
    }

    /**
     * An empty store.
     *
     * @param replica uid of this node's incarnation
     * @param clock owned by this store from now on
     */
    public Store(long replica, HybridClock clock, LongSupplier wallMillis) {
        this.replica = replica;
        this.clock = clock;
        this.wallMillis = wallMillis;
        for (int number = 0; number < Key.SHARDS; number++) {
            places.add(new Place());
        }
    }

    public long replica() {
        return replica;
    }

    /** The slot of a key, the same for all who hold it; a counter's is a {@link CounterSlot}. */
    public Slot slot(Key key) {
        Slot found = slots.get(key);
        return found != null ? found : newSlot(key);
    }

    public CounterSlot counter(Key key) {
        return (CounterSlot) slot(key);
    }

    private Slot newSlot(Key key) {
        Place place = places.get(key.shard());
        return place.locked(() -> {
            requireNoOtherType(place.shard, key);
            return slots.get(key, k -> {
                Slot slot = k.type().isCounter()
                        ? new CounterSlot(k, watched, replica, dirtyCounters::add)
                        : new Slot(k, watched);
                slot.updated(place.shard);
                return slot;
            });
        });
    }

    private void requireNoOtherType(Shard shard, Key key) {
        for (Key.Type type : Key.Type.values()) {
            Key other = new Key(key.name(), type);
            boolean isOther = type != key.type() && type != Key.Type.PRESENCE && key.type() != Key.Type.PRESENCE;
            if (isOther && isThere(shard, other) && !isThere(shard, key)) {
                throw new WrongType(key.name(), key.type().name(), type.name());
            }
        }
    }

    private boolean isThere(Shard shard, Key key) {
        return AWMap.isThere(shard, shard.key(key))
                || (slots.get(key) instanceof CounterSlot counter && counter.isDirty());
    }

    /** Deletes a value as far as it is seen here. */
    public void delete(Key key) {
        delete(key.shard(), shard -> Deletion.of(shard, key));
    }

    /** Deletes what is found in a shard now. The search takes no lock, and others write between the steps. */
    public void delete(int number, Function<Shard, Deletion> search) {
        writeCounted();
        for (Function<Shard, Delta> step : search.apply(shard(number)).steps(replica)) {
            places.get(number).giveWay();
            write(number, step);
        }
    }

    /** Ends the presence sessions of this node. */
    public void leave() {
        for (int number = 0; number < Key.SHARDS; number++) {
            write(number, shard -> {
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

    /** Takes back what was counted, as far as it is seen here. */
    public void reset(CounterSlot slot) {
        writeCounted();
        write(slot.shard(), shard -> PNCounter.in(shard, slot.key()).reset(replica));
    }

    /** Returns when all that was counted before the call is in the shards, whoever puts it there. */
    private void writeCounted() {
        synchronized (dirtyCounters) {
            // Not until the queue is empty: a hot counter is back in it before its write has ended.
            for (int left = dirtyCounters.size(); left > 0; left--) {
                CounterSlot slot = dirtyCounters.remove();
                write(slot.shard(), slot::drained);
            }
        }
    }

    /** Whether this node has ever written or counted. */
    public boolean hasWritten() {
        writeCounted();
        return places.stream().anyMatch(place -> place.shard.context().last(replica) > 0);
    }

    /** The time of a write over a register written at {@code replaced}. */
    public HybridTime timeOver(HybridTime replaced) {
        synchronized (clock) {
            return clock.next(wallMillis.getAsLong(), replaced);
        }
    }

    /** Makes writes of what was counted, and tells which shards this node wrote to since the last time. */
    public void flush(IntConsumer written) {
        writeCounted();
        for (int number = 0; number < Key.SHARDS; number++) {
            Place place = places.get(number);
            if (place.isDirty) {
                place.isDirty = false;
                written.accept(number);
            }
        }
    }

    @Override
    public Shard shard(int number) {
        return places.get(number).shard;
    }

    @Override
    public void write(int number, Function<Shard, Delta> deltaFor) {
        Place place = places.get(number);
        signal(place.locked(() -> {
            Delta delta = deltaFor.apply(place.shard);
            if (delta.isEmpty()) {
                return Set.of();
            }
            Set<Key> changed = joined(place, delta);
            place.isDirty = true;
            return changed;
        }));
    }

    @Override
    public void join(int number, Delta delta) {
        for (Write write : delta.writes()) {
            if (write.key().type() == Key.Type.REGISTER) {
                synchronized (clock) {
                    clock.observe(wallMillis.getAsLong(), LWWRegister.timeOf(write.content()));
                }
            }
        }
        Place place = places.get(number);
        for (Delta step : Steps.of(delta)) {
            place.giveWay();
            signal(place.locked(() -> joined(place, step)));
        }
    }

    @Override
    public void forget(int number, CausalContext dots) {
        Place place = places.get(number);
        place.locked(() -> place.shard = place.shard.withoutReplacementsIn(dots));
    }

    @Override
    public void settled(Settled now) {
        settled = now;
    }

    /** Replicas that are gone, and of which all members have seen the same. */
    public SortedSet<Long> departed() {
        Settled known = settled;
        return known == null ? Collections.emptySortedSet() : known.replicas();
    }

    /** Covers what this node has seen of a key, and what was counted but not flushed yet, also in a map. */
    public SessionToken token(Slot slot) {
        writeCounted();
        Shard now = shard(slot.shard());
        Settled known = settled;
        CausalContext seen = known == null ? now.context() : now.context().without(known.replicas());
        // What is in a map has keys of its own, so nothing here tells whether it has changed.
        boolean isMap = slot.key().type() == Key.Type.MAP;
        return new SessionToken(
                new TreeMap<>(Map.of(slot.shard(), seen.filled())),
                isMap ? 0 : now.key(slot.key()).hash());
    }

    /** What of a token this node lacks, by whole shards; {@link SessionToken#NONE} if nothing. It may have all without knowing it yet. */
    public SessionToken missing(SessionToken token) {
        Settled known = settled;
        if (known == null) {
            return token;
        }
        SortedMap<Integer, CausalContext> missing = new TreeMap<>(token.seen());
        missing.entrySet()
                .removeIf(part -> known.missing(
                                part.getValue(), shard(part.getKey()).context())
                        .isEmpty());
        return missing.isEmpty() ? SessionToken.NONE : new SessionToken(missing, 0);
    }

    /** Calls everybody who watches a key, whether it has changed or not. */
    public void signalAll() {
        watched.forEach(Slot::signal);
    }

    private Set<Key> joined(Place place, Delta delta) {
        Shard.Joined joined = place.shard.join(delta);
        place.shard = joined.shard();
        for (Key key : joined.changed()) {
            Slot slot = slots.get(key);
            if (slot != null) {
                slot.updated(place.shard);
            }
        }
        return joined.changed();
    }

    private void signal(Set<Key> changed) {
        for (Key key : changed) {
            for (Key at = key; at != null; at = at.map()) {
                Slot slot = slots.get(at);
                if (slot != null) {
                    slot.signal();
                }
            }
        }
    }

    /** A key given by a user, of a value in a map or in none. */
    public static Key requireKey(@Nullable Key map, String name, Key.Type type) {
        requireKey(name);
        Key key = map == null ? new Key(name, type) : map.in(name, type);
        int bytes = key.name().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > KEY_BYTES) {
            throw new TooLarge("key [" + name + "], with those of the maps it is in,", bytes, KEY_BYTES);
        }
        return key;
    }

    /** Text that may name something. */
    public static String requireKey(String key) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > KEY_BYTES) {
            throw new TooLarge("key [" + Unicode.abbreviate(key, SHOWN_CHARACTERS) + "]", bytes.length, KEY_BYTES);
        }
        if (bytes.length == 0) {
            throw new IllegalArgumentException("key must have at least 1 byte, had none");
        }
        if (key.indexOf(Key.DIVIDER) >= 0) {
            throw new IllegalArgumentException("key must not contain U+0000");
        }
        if (!new String(bytes, StandardCharsets.UTF_8).equals(key)) {
            throw new IllegalArgumentException("key must be text that UTF-8 can represent");
        }
        return key;
    }

    /** A time that a user wants something to take at most. */
    public static Duration requirePositive(String name, Duration given) {
        if (given.isNegative() || given.isZero() || given.compareTo(Duration.ofDays(LONGEST_DAYS)) > 0) {
            throw new IllegalArgumentException(
                    name + " must be positive and at most " + LONGEST_DAYS + " days, was " + given);
        }
        return given;
    }

    /** The bytes of an element or value given by a user for a key. */
    public static byte[] requireElement(String key, byte[] bytes) {
        if (bytes.length > ELEMENT_BYTES) {
            throw new TooLarge("an element of [" + key + "]", bytes.length, ELEMENT_BYTES);
        }
        return bytes;
    }
}
