package dev.muster.sharding.entity;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.EvictionOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which entities of one type leave the memory of one node.
 *
 * <pre>
 *   arrived --&gt; staying --named by sweep or relieve, or left--&gt; (gone)
 * </pre>
 *
 * <p>Requests do not pass here: whoever delivers them writes down time and count at the resident, and this machine looks at residents one at a time.
 * It keeps them ordered by what it knew when it looked last. What it knows is never more than the truth, so when a look at the first in order brings
 * nothing new, no other resident comes before it: it is the one that exact bookkeeping would name. A look that does bring something new moves that
 * resident back. The looks of one call are bounded; when they run out on a node where everybody is busy all the time, the first among those looked at
 * goes.
 *
 * <p>For {@link EvictionOrder#LEAST_FREQUENTLY_USED} uses age: TinyLFU (section 3.3, "freshness mechanism") halves all counters
 * from time to time. Here the halving is by time instead of by the number of uses, as an idle node should not keep what a
 * busy one forgets, and instead of halving all counters the weight of later uses doubles, which orders residents alike without
 * touching them. All uses between two looks count as of the last of them; who is used seldom is looked at often, so this
 * flatters only those that are busy anyway.
 *
 * <p>Not thread safe: its owner guards it with a lock.
 *
 * @param <T> the residents
 */
@Pure
public final class PassivationPolicy<T extends Evictable> {
    /** How many residents a sweep looks at. */
    public static final int MAX_SAMPLES_PER_SWEEP = 10_000;

    /** How many residents are looked at when one has arrived. */
    public static final int MAX_SAMPLES_PER_ACTIVATION = 64;

    /** Weights are brought down before they leave the range of a double, which ends at 2^1023. */
    private static final int MAX_AGE = 900;

    private final PassivationLimits limits;
    private final EvictionHeap<T> byLastUse = new ByLastUse<>();
    private final EvictionHeap<T> byWeight = new ByWeight<>();
    /** The one of the two that decides who makes room. */
    private final EvictionHeap<T> evictionOrder;

    private final boolean isFrequencyBased;
    private long ageStartNanos;
    private int age;
    private long nextArrivalOrder;

    /** Without residents. */
    public PassivationPolicy(PassivationLimits limits, long nowNanos) {
        this.limits = limits;
        this.isFrequencyBased = limits.order() == EvictionOrder.LEAST_FREQUENTLY_USED;
        this.evictionOrder = isFrequencyBased ? byWeight : byLastUse;
        this.ageStartNanos = nowNanos;
    }

    /** A resident has come into memory, or is about to. */
    public EvictionEntry<T> add(T entity) {
        EvictionEntry<T> entry = new EvictionEntry<>(entity, nextArrivalOrder++);
        sampleAndInsert(entry);
        return entry;
    }

    /** A resident has left memory, for whatever reason. */
    public void remove(EvictionEntry<T> entry) {
        if (entry.isTracked) {
            removeFromHeaps(entry);
        }
        entry.isTracked = false;
    }

    /**
     * Lets a resident that was named stay after all, if it has begun something since that would be lost, or if it is not idle any more and there is
     * room; false when it is to leave.
     */
    public boolean tryCancelEviction(EvictionEntry<T> entry, long nowNanos) {
        boolean isIdle = nowNanos - entry.entity.lastUsedNanos() >= limits.idleNanos();
        boolean stays = !entry.entity.isEvictable() || (!isIdle && byLastUse.size() < limits.capacity());
        if (stays && !entry.isTracked) {
            entry.isTracked = true;
            sampleAndInsert(entry);
        }
        return stays;
    }

    /** How many residents stay: all but those that were named. */
    public int trackedCount() {
        return byLastUse.size();
    }

    /** Names those that have been idle for long, and those beyond the capacity. To be called about once per second. */
    public List<T> sweep(long nowNanos) {
        advanceAge(nowNanos);
        List<T> evicted = new ArrayList<>();
        int samples = evictIdle(nowNanos, evicted);
        evictExcess(MAX_SAMPLES_PER_SWEEP - samples, evicted);
        return evicted;
    }

    /** Names who makes room for the one that arrived last; nobody while there is room. */
    public List<T> evictOverCapacity(long nowNanos) {
        if (byLastUse.size() <= limits.capacity()) {
            return List.of();
        }
        advanceAge(nowNanos);
        List<T> evicted = new ArrayList<>();
        evictExcess(MAX_SAMPLES_PER_ACTIVATION, evicted);
        return evicted;
    }

    /** Says how many looks it took. */
    private int evictIdle(long nowNanos, List<T> evicted) {
        List<EvictionEntry<T>> notEvictable = new ArrayList<>();
        int samples = 0;
        while (samples < MAX_SAMPLES_PER_SWEEP
                && !byLastUse.isEmpty()
                && nowNanos - byLastUse.first().sampledLastUsedNanos >= limits.idleNanos()) {
            EvictionEntry<T> entry = byLastUse.first();
            samples++;
            if (!entry.entity.isEvictable()) {
                removeFromHeaps(entry);
                notEvictable.add(entry);
            } else if (!refreshIfUsed(entry)) {
                evict(entry, evicted);
            }
        }
        notEvictable.forEach(this::sampleAndInsert);
        return samples;
    }

    private void evictExcess(int maxSamples, List<T> evicted) {
        List<EvictionEntry<T>> notEvictable = new ArrayList<>();
        List<EvictionEntry<T>> recentlyUsed = new ArrayList<>();
        int excess = byLastUse.size() - limits.capacity();
        for (int samples = 0; samples < maxSamples && excess > 0 && !evictionOrder.isEmpty(); samples++) {
            EvictionEntry<T> entry = evictionOrder.first();
            if (!entry.entity.isEvictable()) {
                removeFromHeaps(entry);
                notEvictable.add(entry);
            } else if (refreshIfUsed(entry)) {
                recentlyUsed.add(entry);
            } else {
                evict(entry, evicted);
                excess--;
            }
        }
        notEvictable.forEach(this::sampleAndInsert);
        evictLeastUsedOf(recentlyUsed, excess, evicted);
    }

    /** Names the first {@code excess} of those that were looked at, in their order. */
    private void evictLeastUsedOf(List<EvictionEntry<T>> recentlyUsed, int excess, List<T> evicted) {
        recentlyUsed.stream()
                .distinct()
                .filter(entry -> entry.isTracked && entry.entity.isEvictable())
                .sorted(isFrequencyBased ? PassivationPolicy::compareWeight : EvictionEntry::compareByLastUse)
                .limit(Math.max(0, excess))
                .toList()
                .forEach(entry -> evict(entry, evicted));
    }

    private void evict(EvictionEntry<T> entry, List<T> evicted) {
        removeFromHeaps(entry);
        entry.isTracked = false;
        evicted.add(entry.entity);
    }

    /** Whether a look at a resident brings anything new; then it takes its new place. */
    private boolean refreshIfUsed(EvictionEntry<T> entry) {
        if (entry.entity.lastUsedNanos() == entry.sampledLastUsedNanos && entry.entity.uses() == entry.sampledUses) {
            return false;
        }
        removeFromHeaps(entry);
        sampleAndInsert(entry);
        return true;
    }

    /** Takes note of a resident's uses and gives it its place. */
    private void sampleAndInsert(EvictionEntry<T> entry) {
        int uses = entry.entity.uses();
        long lastUsedNanos = entry.entity.lastUsedNanos();
        if (isFrequencyBased) {
            long ageOfUse = age + Math.floorDiv(lastUsedNanos - ageStartNanos, limits.halfLifeNanos());
            int exponent = (int) Math.max(-2 * MAX_AGE, Math.min(ageOfUse, MAX_AGE + 1));
            entry.weight += Math.scalb((double) Integer.toUnsignedLong(uses - entry.sampledUses), exponent);
        }
        entry.sampledUses = uses;
        entry.sampledLastUsedNanos = lastUsedNanos;
        byLastUse.add(entry, lastUsedNanos);
        if (isFrequencyBased) {
            byWeight.add(entry, Double.doubleToRawLongBits(entry.weight));
        }
    }

    private void removeFromHeaps(EvictionEntry<T> entry) {
        byLastUse.remove(entry);
        if (isFrequencyBased) {
            byWeight.remove(entry);
        }
    }

    /** Doubles what a use weighs, once for each half-life that has passed. */
    private void advanceAge(long nowNanos) {
        long halfLives = (nowNanos - ageStartNanos) / limits.halfLifeNanos();
        if (!isFrequencyBased || halfLives <= 0) {
            return;
        }
        ageStartNanos += halfLives * limits.halfLifeNanos();
        if (age + halfLives <= MAX_AGE) {
            age += (int) halfLives;
        } else {
            rescaleWeights((int) Math.min(age + halfLives, Integer.MAX_VALUE));
        }
    }

    /** Gives the use of now the weight 1 again, and all others as much less. */
    private void rescaleWeights(int exponent) {
        List<EvictionEntry<T>> entries = byWeight.toList();
        entries.forEach(byWeight::remove);
        entries.forEach(entry -> entry.weight = Math.scalb(entry.weight, -exponent));
        entries.forEach(entry -> byWeight.add(entry, Double.doubleToRawLongBits(entry.weight)));
        age = 0;
    }

    private static int compareWeight(EvictionEntry<?> first, EvictionEntry<?> second) {
        int comparison = Double.compare(first.weight, second.weight);
        return comparison == 0 ? first.compareByLastUse(second) : comparison;
    }

    /** By last use. */
    private static final class ByLastUse<T extends Evictable> extends EvictionHeap<T> {
        @Override
        int positionOf(EvictionEntry<T> entry) {
            return entry.positionByUse;
        }

        @Override
        void setPosition(EvictionEntry<T> entry, int position) {
            entry.positionByUse = position;
        }
    }

    /** By weight; the bits of a number that is not negative are in its order. */
    private static final class ByWeight<T extends Evictable> extends EvictionHeap<T> {
        @Override
        int positionOf(EvictionEntry<T> entry) {
            return entry.positionByWeight;
        }

        @Override
        void setPosition(EvictionEntry<T> entry, int position) {
            entry.positionByWeight = position;
        }
    }
}
