package dev.muster.entities.foundation.memory;

import dev.muster.membership.wire.Pure;

/**
 * Lets an entity type grow only while the heap has room, whatever its estimates are. While the heap is nearly full, the
 * type keeps the size that it had, so each entity that starts replaces another one.
 *
 * <p>The heap's occupancy includes garbage and the application's own data. Garbage only postpones the growth until the
 * next collection. So that the application's data does not end it for good, a type may always fill half of what was free
 * before it grew.
 *
 * <p>Not thread safe.
 */
@Pure
final class GrowthLimit {
    static final long NONE = Long.MAX_VALUE;

    private static final double MAX_OCCUPANCY = 0.8;

    /** The share of the heap that no estimate explains. Large arrays can waste a third of G1's regions, which counts as free. */
    static final double MAX_UNEXPLAINED_OCCUPANCY = 0.65;

    /** The lowest occupancy since the type last had few entities. Others held no more than this at that time. */
    private double lowestOccupancy = 1;

    private long bytes = NONE;
    private double safeGrowth;

    /**
     * Follows the heap.
     *
     * @param occupancy the share of the heap that is in use, including garbage
     * @param estimated the share of the heap that the entities of all types hold by their estimates
     * @param hasFewEntities whether the type has so few entities that they cannot be what fills the heap
     */
    void update(double occupancy, double estimated, long typeBytes, boolean hasFewEntities) {
        lowestOccupancy = hasFewEntities ? occupancy : Math.min(lowestOccupancy, occupancy);
        double full =
                Math.max((1 + lowestOccupancy) / 2, Math.min(MAX_OCCUPANCY, MAX_UNEXPLAINED_OCCUPANCY + estimated));
        safeGrowth = Math.max(0, full / occupancy - 1);
        if (occupancy <= full) {
            bytes = NONE;
        } else if (bytes == NONE) {
            bytes = typeBytes;
        }
    }

    /** Returns how many estimated bytes the type may hold, or {@link #NONE}. */
    long bytes() {
        return bytes;
    }

    /** Returns by what fraction the type could grow at once, even if its entities were all that the heap contains. */
    double safeGrowth() {
        return safeGrowth;
    }
}
