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
 * The facts about other nodes, one for each address, with sums over them that are kept up to date, and the tombstones of
 * those that are gone. About 20 bytes for each node beside the fact itself. Not thread safe: the machine owns it.
 */
final class MemberTable {
    /** The most tombstones of nodes that were known here; beyond it the oldest is dropped. */
    static final int MAX_TOMBSTONES = 16_384;
    /** The most tombstones of nodes that were only heard of; they do not push out the others. */
    static final int MAX_UNVERIFIED_TOMBSTONES = 1_024;
    /** The most nodes; beyond it new ones are turned away. */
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

    /** How many of them are alive or suspect. */
    int reachableCount() {
        return reachableCount;
    }

    private MemberState get(int position) {
        return Objects.requireNonNull(states[position]);
    }

    /** What is known of whichever run is held at the address of {@code node}. */
    @Nullable
    MemberState findByAddress(NodeId node) {
        int slot = slotOf(node);
        return index[slot] == EMPTY_SLOT ? null : get(index[slot]);
    }

    /** What is known of this very run. */
    @Nullable
    MemberState find(NodeId node) {
        MemberState current = findByAddress(node);
        return current != null && current.node().equals(node) ? current : null;
    }

    /** Adds the fact, or replaces the one about the same address. */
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

    /** Takes out what is held at the address of {@code node}. */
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

    /** The proof that a run is gone. */
    @Nullable
    MemberState findTombstone(NodeId node) {
        Tombstone found = tombstones.getOrDefault(node, unverifiedTombstones.get(node));
        return found == null ? null : found.memberState();
    }

    /** How many nodes are remembered as gone. */
    int tombstoneCount() {
        return tombstones.size() + unverifiedTombstones.size();
    }

    /** Remembers a node that was known here, or has been proven to be gone. */
    void addTombstone(MemberState finalState, long nowNanos) {
        unverifiedTombstones.remove(finalState.node());
        putBounded(tombstones, finalState, nowNanos, MAX_TOMBSTONES);
    }

    /** Remembers that others hold a node for gone that was never known here. */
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

    /** Drops the tombstones that are older than {@code maxAgeNanos}. */
    void expireTombstones(long nowNanos, long maxAgeNanos) {
        tombstones.values().removeIf(tombstone -> nowNanos - tombstone.createdNanos() > maxAgeNanos);
        unverifiedTombstones.values().removeIf(tombstone -> nowNanos - tombstone.createdNanos() > maxAgeNanos);
    }

    /** A sum over all facts that are alive or suspect, in which order plays no part. */
    long digest() {
        return digest;
    }

    /** The same for one bucket. */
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

    /** Up to {@code count} different nodes that {@code filter}, each with equal chance. */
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

    /** The part of a digest that a fact is. What is unreachable or gone is no part: others may never have known it. */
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

    /** Where the address is, or would be put: linear probing. */
    private int slotOf(NodeId node) {
        int mask = index.length - 1;
        int slot = homeSlotOf(node, mask);
        while (index[slot] != EMPTY_SLOT && !isSameAddress(get(index[slot]).node(), node)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    /** Empties a slot and moves back what linear probing had put behind it (Knuth, TAOCP 3, 6.4, algorithm R). */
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

    /** The finalizer of SplitMix64 (Steele, Lea, Flood, OOPSLA 2014): every bit of the input changes half of the output. */
    static final class SplitMix64 {
        private SplitMix64() {}

        static long mix(long value) {
            long once = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
            long twice = (once ^ (once >>> 27)) * 0x94D049BB133111EBL;
            return twice ^ (twice >>> 31);
        }
    }
}
