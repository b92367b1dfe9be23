package dev.muster.entities.entity;

/**
 * The usage of one active entity as {@link PassivationPolicy} last sampled it. The caller receives the entry when it
 * adds the entity, and passes it back to remove the entity.
 *
 * @param <T> the entity
 */
public final class EvictionEntry<T extends Evictable> {
    final T entity;
    /** Breaks ties: of two otherwise equal entities, the one that was activated first is evicted first. */
    final long arrivalOrder;

    /**
     * False once the entity has been removed or selected for passivation. It becomes true again if the passivation is
     * canceled.
     */
    boolean isTracked = true;

    /** The entity's size, from its selection for lack of memory until it has left or stays. Otherwise 0. */
    long leavingBytes;

    long sampledLastUsedNanos;
    int sampledUses;
    /** The sampled use count, with recent uses weighted more heavily. */
    double weight;

    int positionByUse;
    int positionByWeight;

    EvictionEntry(T entity, long arrivalOrder) {
        this.entity = entity;
        this.arrivalOrder = arrivalOrder;
    }

    /** Compares by the sampled time of last use. Never returns 0 for two different entries. */
    int compareByLastUse(EvictionEntry<?> other) {
        long differenceNanos = sampledLastUsedNanos - other.sampledLastUsedNanos;
        return differenceNanos == 0 ? Long.compare(arrivalOrder, other.arrivalOrder) : Long.signum(differenceNanos);
    }
}
