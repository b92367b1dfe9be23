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
public final class Passivation<T extends Resident> {
    /** How many residents a sweep looks at. */
    public static final int LOOKS_PER_SWEEP = 10_000;

    /** How many residents are looked at when one has arrived. */
    public static final int LOOKS_PER_ARRIVAL = 64;

    /** Weights are brought down before they leave the range of a double, which ends at 2^1023. */
    private static final int OLDEST_AGE = 900;

    private final PassivationLimits limits;
    private final Ranking<T> byUse = new ByUse<>();
    private final Ranking<T> byWeight = new ByWeight<>();
    /** The one of the two that decides who makes room. */
    private final Ranking<T> order;

    private final boolean isWeighed;
    private long ageStartNanos;
    private int age;
    private long arrivals;

    /** Without residents. */
    public Passivation(PassivationLimits limits, long nowNanos) {
        this.limits = limits;
        this.isWeighed = limits.order() == EvictionOrder.LEAST_FREQUENTLY_USED;
        this.order = isWeighed ? byWeight : byUse;
        this.ageStartNanos = nowNanos;
    }

    /** A resident has come into memory, or is about to. */
    public EvictionEntry<T> arrived(T resident) {
        EvictionEntry<T> entry = new EvictionEntry<>(resident, arrivals++);
        enter(entry);
        return entry;
    }

    /** A resident has left memory, for whatever reason. */
    public void left(EvictionEntry<T> entry) {
        if (entry.isStaying) {
            remove(entry);
        }
        entry.isStaying = false;
    }

    /**
     * Lets a resident that was named stay after all, if it has begun something since that would be lost, or if it is not idle any more and there is
     * room; false when it is to leave.
     */
    public boolean takesBack(EvictionEntry<T> entry, long nowNanos) {
        boolean isIdle = nowNanos - entry.resident.lastUsedNanos() >= limits.idleNanos();
        boolean stays = !entry.resident.isSettled() || (!isIdle && byUse.size() < limits.capacity());
        if (stays && !entry.isStaying) {
            entry.isStaying = true;
            enter(entry);
        }
        return stays;
    }

    /** How many residents stay: all but those that were named. */
    public int staying() {
        return byUse.size();
    }

    /** Names those that have been idle for long, and those beyond the capacity. To be called about once per second. */
    public List<T> sweep(long nowNanos) {
        grow(nowNanos);
        List<T> named = new ArrayList<>();
        int looks = nameIdle(nowNanos, named);
        nameExcess(LOOKS_PER_SWEEP - looks, named);
        return named;
    }

    /** Names who makes room for the one that arrived last; nobody while there is room. */
    public List<T> relieve(long nowNanos) {
        if (byUse.size() <= limits.capacity()) {
            return List.of();
        }
        grow(nowNanos);
        List<T> named = new ArrayList<>();
        nameExcess(LOOKS_PER_ARRIVAL, named);
        return named;
    }

    /** Says how many looks it took. */
    private int nameIdle(long nowNanos, List<T> named) {
        List<EvictionEntry<T>> unsettled = new ArrayList<>();
        int looks = 0;
        while (looks < LOOKS_PER_SWEEP
                && !byUse.isEmpty()
                && nowNanos - byUse.first().knownUseNanos >= limits.idleNanos()) {
            EvictionEntry<T> entry = byUse.first();
            looks++;
            if (!entry.resident.isSettled()) {
                remove(entry);
                unsettled.add(entry);
            } else if (!wasUsed(entry)) {
                name(entry, named);
            }
        }
        unsettled.forEach(this::enter);
        return looks;
    }

    private void nameExcess(int mostLooks, List<T> named) {
        List<EvictionEntry<T>> unsettled = new ArrayList<>();
        List<EvictionEntry<T>> busy = new ArrayList<>();
        int excess = byUse.size() - limits.capacity();
        for (int looks = 0; looks < mostLooks && excess > 0 && !order.isEmpty(); looks++) {
            EvictionEntry<T> entry = order.first();
            if (!entry.resident.isSettled()) {
                remove(entry);
                unsettled.add(entry);
            } else if (wasUsed(entry)) {
                busy.add(entry);
            } else {
                name(entry, named);
                excess--;
            }
        }
        unsettled.forEach(this::enter);
        nameFirst(busy, excess, named);
    }

    /** Names the first {@code excess} of those that were looked at, in their order. */
    private void nameFirst(List<EvictionEntry<T>> busy, int excess, List<T> named) {
        busy.stream()
                .distinct()
                .filter(entry -> entry.isStaying && entry.resident.isSettled())
                .sorted(isWeighed ? Passivation::compareWeight : EvictionEntry::compareUse)
                .limit(Math.max(0, excess))
                .toList()
                .forEach(entry -> name(entry, named));
    }

    private void name(EvictionEntry<T> entry, List<T> named) {
        remove(entry);
        entry.isStaying = false;
        named.add(entry.resident);
    }

    /** Whether a look at a resident brings anything new; then it takes its new place. */
    private boolean wasUsed(EvictionEntry<T> entry) {
        if (entry.resident.lastUsedNanos() == entry.knownUseNanos && entry.resident.uses() == entry.knownUses) {
            return false;
        }
        remove(entry);
        enter(entry);
        return true;
    }

    /** Takes note of a resident's uses and gives it its place. */
    private void enter(EvictionEntry<T> entry) {
        int uses = entry.resident.uses();
        long lastUsedNanos = entry.resident.lastUsedNanos();
        if (isWeighed) {
            long ageOfUse = age + Math.floorDiv(lastUsedNanos - ageStartNanos, limits.halfLifeNanos());
            int exponent = (int) Math.max(-2 * OLDEST_AGE, Math.min(ageOfUse, OLDEST_AGE + 1));
            entry.weight += Math.scalb((double) Integer.toUnsignedLong(uses - entry.knownUses), exponent);
        }
        entry.knownUses = uses;
        entry.knownUseNanos = lastUsedNanos;
        byUse.add(entry, lastUsedNanos);
        if (isWeighed) {
            byWeight.add(entry, Double.doubleToRawLongBits(entry.weight));
        }
    }

    private void remove(EvictionEntry<T> entry) {
        byUse.remove(entry);
        if (isWeighed) {
            byWeight.remove(entry);
        }
    }

    /** Doubles what a use weighs, once for each half-life that has passed. */
    private void grow(long nowNanos) {
        long grown = (nowNanos - ageStartNanos) / limits.halfLifeNanos();
        if (!isWeighed || grown <= 0) {
            return;
        }
        ageStartNanos += grown * limits.halfLifeNanos();
        if (age + grown <= OLDEST_AGE) {
            age += (int) grown;
        } else {
            bringDown((int) Math.min(age + grown, Integer.MAX_VALUE));
        }
    }

    /** Gives the use of now the weight 1 again, and all others as much less. */
    private void bringDown(int by) {
        List<EvictionEntry<T>> entries = byWeight.all();
        entries.forEach(byWeight::remove);
        entries.forEach(entry -> entry.weight = Math.scalb(entry.weight, -by));
        entries.forEach(entry -> byWeight.add(entry, Double.doubleToRawLongBits(entry.weight)));
        age = 0;
    }

    private static int compareWeight(EvictionEntry<?> one, EvictionEntry<?> other) {
        int more = Double.compare(one.weight, other.weight);
        return more == 0 ? one.compareUse(other) : more;
    }

    /** By last use. */
    private static final class ByUse<T extends Resident> extends Ranking<T> {
        @Override
        int positionOf(EvictionEntry<T> entry) {
            return entry.positionByUse;
        }

        @Override
        void place(EvictionEntry<T> entry, int position) {
            entry.positionByUse = position;
        }
    }

    /** By weight; the bits of a number that is not negative are in its order. */
    private static final class ByWeight<T extends Resident> extends Ranking<T> {
        @Override
        int positionOf(EvictionEntry<T> entry) {
            return entry.positionByWeight;
        }

        @Override
        void place(EvictionEntry<T> entry, int position) {
            entry.positionByWeight = position;
        }
    }
}
