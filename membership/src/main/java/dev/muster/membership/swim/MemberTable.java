package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the states of the other members, one per address, and the tombstones of nodes that have left or been removed.
 * It also maintains the digest and bucket checksums for anti-entropy incrementally.
 *
 * <p>The states are in a dense array, for random selection, with an open-addressing index by address. The overhead is
 * about 20 bytes per member. Not thread safe.
 */
final class MemberTable {
    /** The limit for tombstones of former members. When it is exceeded, the oldest is evicted. */
    static final int MAX_TOMBSTONES = 16_384;
    /**
     * The limit for tombstones of nodes known only from gossip. They are stored separately, so they cannot evict those
     * of former members.
     */
    static final int MAX_UNVERIFIED_TOMBSTONES = 1_024;
    /** When the table has this many members, new nodes are rejected. */
    static final int MAX_MEMBERS = 65_536;

    private record Tombstone(MemberState memberState, long createdNanos) {}

    private static final int INITIAL_CAPACITY = 16;
    private static final int EMPTY_SLOT = -1;

    private final int[] bucketChecksums = new int[PacketCodec.BUCKETS];
    private final Map<NodeId, Tombstone> tombstones = new LinkedHashMap<>();
    private final Map<NodeId, Tombstone> unverifiedTombstones = new LinkedHashMap<>();
    private @Nullable MemberState[] states = new MemberState[INITIAL_CAPACITY];
    private int[] index = emptyIndex(INITIAL_CAPACITY);
    private int size;
    private int reachableCount;
    private long digest;

    int size() {
        return size;
    }

    /** Returns the number of members that are alive or suspect. */
    int reachableCount() {
        return reachableCount;
    }

    private MemberState get(int position) {
        return Objects.requireNonNull(states[position]);
    }

    /**
     * Returns the state of the member with the host and port of {@code node}, whatever its uid, or null if there is
     * none.
     */
    @Nullable
    MemberState findByAddress(NodeId node) {
        int slot = slotOf(node);
        return index[slot] == EMPTY_SLOT ? null : get(index[slot]);
    }

    /** Returns the state of exactly this node, including its uid, or null if there is none. */
    @Nullable
    MemberState find(NodeId node) {
        MemberState current = findByAddress(node);
        return current != null && current.node().equals(node) ? current : null;
    }

    /** Adds a member state, replacing any with the same address. */
    void put(MemberState memberState) {
        int slot = slotOf(memberState.node());
        if (index[slot] == EMPTY_SLOT) {
            if (size * 2 >= index.length) {
                grow();
                slot = slotOf(memberState.node());
            }
            index[slot] = size;
            states[size++] = memberState;
        } else {
            updateAggregates(get(index[slot]), -1);
            states[index[slot]] = memberState;
        }
        updateAggregates(memberState, 1);
    }

    /** Removes the member at the address of {@code node}, whatever its uid. */
    void remove(NodeId node) {
        int slot = slotOf(node);
        int position = index[slot];
        if (position == EMPTY_SLOT) {
            return;
        }
        updateAggregates(get(position), -1);
        freeSlot(slot);
        int last = --size;
        if (position != last) {
            MemberState moved = get(last);
            states[position] = moved;
            index[slotOf(moved.node())] = position;
        }
        states[last] = null;
    }

    /** Returns the final state of a node that has left or been removed, or null if it has no tombstone. */
    @Nullable
    MemberState findTombstone(NodeId node) {
        Tombstone found = tombstones.getOrDefault(node, unverifiedTombstones.get(node));
        return found == null ? null : found.memberState();
    }

    /** Returns the number of tombstones, including unverified ones. */
    int tombstoneCount() {
        return tombstones.size() + unverifiedTombstones.size();
    }

    /** Adds a tombstone for a former member, or for a node that is known for certain to have terminated. */
    void addTombstone(MemberState finalState, long nowNanos) {
        unverifiedTombstones.remove(finalState.node());
        putBounded(tombstones, finalState, nowNanos, MAX_TOMBSTONES);
    }

    /** Adds a tombstone that was received by gossip for a node that was never in this table. */
    void addUnverifiedTombstone(MemberState finalState, long nowNanos) {
        putBounded(unverifiedTombstones, finalState, nowNanos, MAX_UNVERIFIED_TOMBSTONES);
    }

    private static void putBounded(
            Map<NodeId, Tombstone> tombstoneMap, MemberState finalState, long nowNanos, int maxSize) {
        tombstoneMap.put(finalState.node(), new Tombstone(finalState, nowNanos));
        if (tombstoneMap.size() > maxSize) {
            Iterator<NodeId> oldest = tombstoneMap.keySet().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /** Removes the tombstones that are older than {@code maxAgeNanos}. */
    void expireTombstones(long nowNanos, long maxAgeNanos) {
        tombstones.values().removeIf(tombstone -> nowNanos - tombstone.createdNanos() > maxAgeNanos);
        unverifiedTombstones.values().removeIf(tombstone -> nowNanos - tombstone.createdNanos() > maxAgeNanos);
    }

    /** Returns an order-independent checksum of all members that are alive or suspect. */
    long digest() {
        return digest;
    }

    /** Returns the checksum of the alive and suspect members in one bucket. */
    int bucketChecksum(int bucket) {
        return bucketChecksums[bucket];
    }

    void forEachMatching(Predicate<MemberState> filter, Consumer<MemberState> action) {
        for (int position = 0; position < size; position++) {
            if (filter.test(get(position))) {
                action.accept(get(position));
            }
        }
    }

    /** Returns up to {@code count} distinct members that match the filter, chosen uniformly at random. */
    List<MemberState> pickRandom(int count, RandomGenerator random, Predicate<MemberState> filter) {
        List<MemberState> picked = new ArrayList<>(count);
        if (size > 8 * count) {
            for (int tries = 0; tries < 4 * count && picked.size() < count; tries++) {
                MemberState candidate = get(random.nextInt(size));
                if (filter.test(candidate) && !picked.contains(candidate)) {
                    picked.add(candidate);
                }
            }
            if (picked.size() == count) {
                return picked;
            }
            picked.clear();
        }
        return pickRandomByFullScan(count, random, filter);
    }

    private List<MemberState> pickRandomByFullScan(int count, RandomGenerator random, Predicate<MemberState> filter) {
        List<MemberState> candidates = new ArrayList<>();
        forEachMatching(filter, candidates::add);
        int pickCount = Math.min(count, candidates.size());
        for (int picked = 0; picked < pickCount; picked++) {
            int other = picked + random.nextInt(candidates.size() - picked);
            MemberState chosen = candidates.get(other);
            candidates.set(other, candidates.get(picked));
            candidates.set(picked, chosen);
        }
        return candidates.subList(0, pickCount);
    }

    /**
     * Returns a state's contribution to the digest. Unreachable and terminated nodes contribute 0, because other nodes
     * may never have seen them.
     */
    static long hash(MemberState memberState) {
        if (memberState.status().compareTo(Status.SUSPECT) > 0) {
            return 0;
        }
        long packedState = memberState.incarnation() << 2
                | (long) memberState.status().code() << 1
                | (memberState.isLeaving() ? 1 : 0);
        return SplitMix64.mix(memberState.node().uid()
                ^ SplitMix64.mix(packedState
                        + 0x9E3779B97F4A7C15L * memberState.metadata().version()));
    }

    static int bucketOf(NodeId node) {
        return (int) SplitMix64.mix(node.uid()) & (PacketCodec.BUCKETS - 1);
    }

    private void updateAggregates(MemberState memberState, int sign) {
        long hash = hash(memberState);
        digest += sign * hash;
        bucketChecksums[bucketOf(memberState.node())] += sign * (int) hash;
        if (memberState.status().compareTo(Status.SUSPECT) <= 0) {
            reachableCount += sign;
        }
    }

    private void grow() {
        states = Arrays.copyOf(states, states.length * 2);
        index = emptyIndex(states.length);
        for (int position = 0; position < size; position++) {
            index[slotOf(get(position).node())] = position;
        }
    }

    /**
     * Returns the index slot that contains the node's address, or the empty slot where linear probing would insert it.
     */
    private int slotOf(NodeId node) {
        int mask = index.length - 1;
        int slot = homeSlotOf(node, mask);
        while (index[slot] != EMPTY_SLOT && !isSameAddress(get(index[slot]).node(), node)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    /**
     * Empties an index slot and shifts back the entries that linear probing displaced (Knuth, TAOCP 3, 6.4, algorithm
     * R).
     */
    private void freeSlot(int slot) {
        int mask = index.length - 1;
        int hole = slot;
        int next = (hole + 1) & mask;
        while (index[next] != EMPTY_SLOT) {
            int start = homeSlotOf(get(index[next]).node(), mask);
            if (((next - start) & mask) >= ((next - hole) & mask)) {
                index[hole] = index[next];
                hole = next;
            }
            next = (next + 1) & mask;
        }
        index[hole] = EMPTY_SLOT;
    }

    private static int homeSlotOf(NodeId node, int mask) {
        return (int) SplitMix64.mix(node.host().hashCode() * 65_537L + node.port()) & mask;
    }

    static boolean isSameAddress(NodeId first, NodeId second) {
        return first.port() == second.port() && first.host().equals(second.host());
    }

    private static int[] emptyIndex(int members) {
        int[] slots = new int[members * 2];
        Arrays.fill(slots, EMPTY_SLOT);
        return slots;
    }

    /**
     * The finalizer of SplitMix64 (Steele, Lea, Flood, OOPSLA 2014). Flipping any input bit flips about half of the
     * output bits.
     */
    static final class SplitMix64 {
        private SplitMix64() {}

        static long mix(long value) {
            long once = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
            long twice = (once ^ (once >>> 27)) * 0x94D049BB133111EBL;
            return twice ^ (twice >>> 31);
        }
    }
}
