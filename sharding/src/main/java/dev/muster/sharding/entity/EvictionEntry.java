package dev.muster.sharding.entity;

/**
 * What {@link PassivationPolicy} knew of one resident when it looked last. Whoever reports that a resident has arrived gets its entry, and passes it when
 * the resident leaves.
 *
 * @param <T> the resident
 */
public final class EvictionEntry<T extends Evictable> {
    final T entity;
    /** Decides between residents that are otherwise equal: who came first goes first. */
    final long arrivalOrder;

    /** It has neither left nor been named, or it was taken back. */
    boolean isTracked = true;

    long sampledLastUsedNanos;
    int sampledUses;
    /** The known uses, later ones weighing more. */
    double weight;

    int positionByUse;
    int positionByWeight;

    EvictionEntry(T entity, long arrivalOrder) {
        this.entity = entity;
        this.arrivalOrder = arrivalOrder;
    }

    /** By the last use that is known; never 0 for another entry. */
    int compareByLastUse(EvictionEntry<?> other) {
        long differenceNanos = sampledLastUsedNanos - other.sampledLastUsedNanos;
        return differenceNanos == 0 ? Long.compare(arrivalOrder, other.arrivalOrder) : Long.signum(differenceNanos);
    }
}
