package dev.muster.entities.entity;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.EvictionOrder;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides which entities of one type to passivate on one node, because they are idle, the capacity is exceeded or the
 * node needs memory. It only selects them; the caller passivates them.
 *
 * <p>Requests do not pass through this class. The delivering thread records the time and a use count on the entity
 * itself, and this class samples the entities one at a time. It keeps them in a heap, ordered by their last sampled
 * values. A sample can only understate an entity's use. So if the first entity in the heap has not been used since it
 * was sampled, it is the one that exact bookkeeping would evict. If it has been used, it moves to its new position and
 * the next one is sampled. The number of samples per call is bounded. When that runs out because all entities are
 * constantly busy, the least used of the sampled ones are evicted.
 *
 * <p>An entity that cannot be evicted when it is sampled leaves the heap, because it would otherwise stay first and use
 * up the samples of every call. It still counts toward the capacity. Such pinned entities are checked in turn, a few
 * per activation, and return to the heap once they can be evicted.
 *
 * <p>With {@link EvictionOrder#LEAST_FREQUENTLY_USED}, old uses decay. TinyLFU (section 3.3, "freshness mechanism")
 * periodically halves all counters. This class departs from it in two ways. It decays by elapsed time and not by the
 * number of uses, so that an idle node does not keep what a busy one would drop. And instead of halving all counters it
 * doubles the weight of later uses, which gives the same order without touching any entry. All uses between two samples
 * count as if they happened at the time of the last one. Rarely used entities are sampled often, so this error favors
 * only those that are busy anyway.
 *
 * <p>Not thread safe: its owner guards it with a lock.
 *
 * @param <T> the type of the entities
 */
@Pure
public final class PassivationPolicy<T extends Evictable> {
    public static final int MAX_SAMPLES_PER_SWEEP = 10_000;

    /** The maximum number of entities that are sampled to make room for a newly activated one. */
    public static final int MAX_SAMPLES_PER_ACTIVATION = 64;

    /** More than one, so that pinned entities are released faster than activations can add them. */
    static final int PINNED_CHECKS_PER_ACTIVATION = 8;

    /**
     * The number of doublings after which weights are rescaled, so that they stay below the maximum of a double, about
     * 2^1023.
     */
    private static final int MAX_AGE = 900;

    private final PassivationLimits limits;
    private final EvictionHeap<T> byLastUse = new ByLastUse<>();
    private final EvictionHeap<T> byWeight = new ByWeight<>();
    /** The heap that determines which entity is evicted when the capacity is exceeded. It is one of the two above. */
    private final EvictionHeap<T> evictionOrder;

    /** The tracked entities that are in neither heap, starting with the one that was checked longest ago. */
    private final Set<EvictionEntry<T>> pinned = new LinkedHashSet<>();

    private final boolean isFrequencyBased;
    private long ageStartNanos;
    private int age;
    private long nextArrivalOrder;
    private long leavingBytes;
    private int nextVisited;

    public PassivationPolicy(PassivationLimits limits, long nowNanos) {
        this.limits = limits;
        this.isFrequencyBased = limits.order() == EvictionOrder.LEAST_FREQUENTLY_USED;
        this.evictionOrder = isFrequencyBased ? byWeight : byLastUse;
        this.ageStartNanos = nowNanos;
    }

    /** Starts tracking an entity that has recovered. */
    public EvictionEntry<T> add(T entity) {
        EvictionEntry<T> entry = new EvictionEntry<>(entity, nextArrivalOrder++);
        sampleAndInsert(entry);
        return entry;
    }

    /** Stops tracking an entity that has been deactivated for any reason. Calling it again has no effect. */
    public void remove(EvictionEntry<T> entry) {
        if (entry.isTracked && !pinned.remove(entry)) {
            removeFromHeaps(entry);
        }
        entry.isTracked = false;
        setLeavingBytes(entry, 0);
    }

    private void setLeavingBytes(EvictionEntry<T> entry, long bytes) {
        leavingBytes += bytes - entry.leavingBytes;
        entry.leavingBytes = bytes;
    }

    /** Returns the size of the entities that {@link #evictBytes} has selected, and that are still active. */
    public long leavingBytes() {
        return leavingBytes;
    }

    /** Selects and returns the least used entities that can be restored, until their size reaches {@code bytes}. */
    public List<T> evictBytes(long bytes, long nowNanos) {
        advanceAge(nowNanos);
        checkPinned(PINNED_CHECKS_PER_ACTIVATION);
        List<T> evicted = new ArrayList<>();
        long target = leavingBytes + bytes;
        int refreshes = 0;
        for (int samples = 0;
                samples < MAX_SAMPLES_PER_SWEEP && leavingBytes < target && !evictionOrder.isEmpty();
                samples++) {
            EvictionEntry<T> entry = evictionOrder.first();
            if (!entry.entity.isEvictable() || !entry.entity.isRestorable()) {
                pin(entry);
            } else if (refreshes < MAX_SAMPLES_PER_ACTIVATION * (1 + evicted.size()) && refreshIfUsed(entry)) {
                refreshes++;
            } else {
                evict(entry, evicted);
                setLeavingBytes(entry, Math.max(1, entry.entity.bytes()));
            }
        }
        return evicted;
    }

    /** Returns some of the entities, so that successive calls return about all of them. */
    public List<T> visitNext(int maxEntities) {
        List<T> visited = new ArrayList<>();
        while (visited.size() < Math.min(maxEntities, byLastUse.size())) {
            nextVisited = (nextVisited + 1) % byLastUse.size();
            visited.add(byLastUse.get(nextVisited).entity);
        }
        return visited;
    }

    /**
     * Cancels the eviction of an entity if it has since started work that would be lost, or if it is no longer idle and
     * there is capacity. Returns false if the entity should still be passivated.
     */
    public boolean tryCancelEviction(EvictionEntry<T> entry, long nowNanos) {
        boolean isIdle = nowNanos - entry.entity.lastUsedNanos() >= limits.idleNanos();
        boolean isForMemory = entry.leavingBytes > 0 && entry.entity.isRestorable();
        boolean stays = !entry.entity.isEvictable() || (!isIdle && !isForMemory && trackedCount() < limits.capacity());
        if (stays && !entry.isTracked) {
            setLeavingBytes(entry, 0);
            entry.isTracked = true;
            sampleAndInsert(entry);
        }
        return stays;
    }

    /** Returns the number of active entities that have not been selected for passivation. */
    public int trackedCount() {
        return byLastUse.size() + pinned.size();
    }

    /**
     * Selects and returns the entities that have been idle for too long or exceed the capacity. Call it about once per
     * second.
     */
    public List<T> sweep(long nowNanos) {
        advanceAge(nowNanos);
        checkPinned(MAX_SAMPLES_PER_SWEEP);
        List<T> evicted = new ArrayList<>();
        int samples = evictIdle(nowNanos, evicted);
        evictExcess(MAX_SAMPLES_PER_SWEEP - samples, evicted);
        return evicted;
    }

    /**
     * Selects and returns the entities to passivate after an activation. The list is empty while the capacity is not
     * exceeded.
     */
    public List<T> evictOverCapacity(long nowNanos) {
        if (trackedCount() <= limits.capacity()) {
            return List.of();
        }
        advanceAge(nowNanos);
        checkPinned(PINNED_CHECKS_PER_ACTIVATION);
        List<T> evicted = new ArrayList<>();
        evictExcess(MAX_SAMPLES_PER_ACTIVATION, evicted);
        return evicted;
    }

    /** Adds idle entities to {@code evicted}, and returns the number of samples taken. */
    private int evictIdle(long nowNanos, List<T> evicted) {
        int samples = 0;
        while (samples < MAX_SAMPLES_PER_SWEEP
                && !byLastUse.isEmpty()
                && nowNanos - byLastUse.first().sampledLastUsedNanos >= limits.idleNanos()) {
            EvictionEntry<T> entry = byLastUse.first();
            samples++;
            if (!entry.entity.isEvictable()) {
                pin(entry);
            } else if (!refreshIfUsed(entry)) {
                evict(entry, evicted);
            }
        }
        return samples;
    }

    private void evictExcess(int maxSamples, List<T> evicted) {
        List<EvictionEntry<T>> recentlyUsed = new ArrayList<>();
        int excess = trackedCount() - limits.capacity();
        for (int samples = 0; samples < maxSamples && excess > 0 && !evictionOrder.isEmpty(); samples++) {
            EvictionEntry<T> entry = evictionOrder.first();
            if (!entry.entity.isEvictable()) {
                pin(entry);
            } else if (refreshIfUsed(entry)) {
                recentlyUsed.add(entry);
            } else {
                evict(entry, evicted);
                excess--;
            }
        }
        evictLeastUsedOf(recentlyUsed, excess, evicted);
    }

    /**
     * Evicts the {@code excess} least used of the candidates. This is the fallback when sampling found too few unused
     * entities.
     */
    private void evictLeastUsedOf(List<EvictionEntry<T>> recentlyUsed, int excess, List<T> evicted) {
        recentlyUsed.stream()
                .distinct()
                .filter(entry -> entry.isTracked && !pinned.contains(entry) && entry.entity.isEvictable())
                .sorted(isFrequencyBased ? PassivationPolicy::compareWeight : EvictionEntry::compareByLastUse)
                .limit(Math.max(0, excess))
                .toList()
                .forEach(entry -> evict(entry, evicted));
    }

    private void pin(EvictionEntry<T> entry) {
        removeFromHeaps(entry);
        pinned.add(entry);
    }

    private void checkPinned(int maxChecks) {
        for (int left = Math.min(maxChecks, pinned.size()); left > 0; left--) {
            EvictionEntry<T> entry = pinned.iterator().next();
            pinned.remove(entry);
            if (entry.entity.isEvictable()) {
                sampleAndInsert(entry);
            } else {
                pinned.add(entry);
            }
        }
    }

    private void evict(EvictionEntry<T> entry, List<T> evicted) {
        removeFromHeaps(entry);
        entry.isTracked = false;
        evicted.add(entry.entity);
    }

    /**
     * Returns whether an entity has been used since it was last sampled, and if so moves it to its new position in the
     * heaps.
     */
    private boolean refreshIfUsed(EvictionEntry<T> entry) {
        if (entry.entity.lastUsedNanos() == entry.sampledLastUsedNanos && entry.entity.uses() == entry.sampledUses) {
            return false;
        }
        removeFromHeaps(entry);
        sampleAndInsert(entry);
        return true;
    }

    /** Samples an entity's usage and inserts it into the heaps. */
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

    /** Doubles the weight of future uses once for each half-life that has passed. */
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

    /** Scales all weights down so that a current use has weight 1 again. */
    private void rescaleWeights(int exponent) {
        List<EvictionEntry<T>> entries = byWeight.toList();
        entries.forEach(byWeight::remove);
        entries.forEach(entry -> entry.weight = Math.scalb(entry.weight, -exponent));
        entries.forEach(entry -> byWeight.add(entry, Double.doubleToRawLongBits(entry.weight)));
        pinned.forEach(entry -> entry.weight = Math.scalb(entry.weight, -exponent));
        age = 0;
    }

    private static int compareWeight(EvictionEntry<?> first, EvictionEntry<?> second) {
        int comparison = Double.compare(first.weight, second.weight);
        return comparison == 0 ? first.compareByLastUse(second) : comparison;
    }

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

    /** Orders by weight. The raw bits of a non-negative double sort in the same order as its value. */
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
