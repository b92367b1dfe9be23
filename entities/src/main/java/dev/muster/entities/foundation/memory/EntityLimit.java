package dev.muster.entities.foundation.memory;

import dev.muster.membership.wire.Pure;

/**
 * Decides how many estimated bytes the entities of a node may hold. The limit is two fifths of the heap. It shrinks when
 * a collection leaves the heap nearly full all the same, because the application or another node uses it too, or because
 * the estimates are too low. It then grows slowly, since the next such collection may be far off.
 *
 * <p>Not thread safe.
 */
@Pure
final class EntityLimit {
    private static final double FULL_OCCUPANCY = 0.85;
    private static final double SAFE_OCCUPANCY = 0.5;
    private static final double CUT = 0.75;
    private static final double GROWTH_PER_STEP = 1.02;
    private static final long STEP_NANOS = 1_000_000_000;

    private final long heapBytes;
    private double bytes;
    private double lastCollected;
    private long nextStepNanos;

    EntityLimit(long heapBytes, long nowNanos) {
        this.heapBytes = heapBytes;
        this.bytes = maxBytes();
        this.nextStepNanos = nowNanos;
    }

    private double maxBytes() {
        return heapBytes * 0.4;
    }

    /**
     * Adapts the limit, at most once a second.
     *
     * @param occupancy the share of the heap that is in use, including garbage
     * @param collected the share of the old generation that its last collection has left
     */
    void update(long nowNanos, long entityBytes, double occupancy, double collected) {
        if (nowNanos - nextStepNanos < 0) {
            return;
        }
        nextStepNanos = nowNanos + STEP_NANOS;
        if (occupancy < SAFE_OCCUPANCY) {
            bytes = maxBytes();
        } else if (collected > FULL_OCCUPANCY && collected != lastCollected) {
            bytes = Math.max(heapBytes / 1024.0, Math.min(bytes, (double) entityBytes) * CUT);
        } else {
            bytes = Math.min(maxBytes(), bytes * GROWTH_PER_STEP);
        }
        lastCollected = collected;
    }

    /** Returns the size beyond which entities are evicted. */
    long evictionBytes() {
        return (long) bytes;
    }

    /** Returns the size beyond which no entity starts. After a cut, it is below what the entities held before. */
    long refusalBytes() {
        return Math.max(heapBytes / 32, (long) (bytes * (bytes < maxBytes() ? 1.25 : 1.5)));
    }
}
