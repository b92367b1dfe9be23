package dev.muster.sharding.entity;

/**
 * What {@link Passivation} knew of one resident when it looked last. Whoever reports that a resident has arrived gets its entry, and passes it when
 * the resident leaves.
 *
 * @param <T> the resident
 */
public final class EvictionEntry<T extends Resident> {
    final T resident;
    /** Decides between residents that are otherwise equal: who came first goes first. */
    final long number;

    /** It has neither left nor been named, or it was taken back. */
    boolean isStaying = true;

    long knownUseNanos;
    int knownUses;
    /** The known uses, later ones weighing more. */
    double weight;

    int positionByUse;
    int positionByWeight;

    EvictionEntry(T resident, long number) {
        this.resident = resident;
        this.number = number;
    }

    /** By the last use that is known; never 0 for another entry. */
    int compareUse(EvictionEntry<?> other) {
        long later = knownUseNanos - other.knownUseNanos;
        return later == 0 ? Long.compare(number, other.number) : Long.signum(later);
    }
}
