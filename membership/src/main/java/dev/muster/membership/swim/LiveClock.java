package dev.muster.membership.swim;

/**
 * The time during which this node demonstrably ran and heard others. Silence counts up to a limit, then not at all; a
 * stall does not count. By this clock suspicions age, so that whoever was paused or cut off gives every suspect its full
 * time to refute once it hears again.
 */
final class LiveClock {
    private final long maxSilenceNanos;
    private long liveNanos;
    private long lastPacketNanos;
    private long stalledNanos;
    private long packetCount;

    LiveClock(long maxSilenceNanos, long nowNanos) {
        this.maxSilenceNanos = maxSilenceNanos;
        this.lastPacketNanos = nowNanos;
    }

    /** Another node was heard. */
    void recordPacket(long nowNanos) {
        liveNanos = liveTimeNanos(nowNanos);
        lastPacketNanos = nowNanos;
        stalledNanos = 0;
        packetCount++;
    }

    /** This node did not run for the last {@code durationNanos}. */
    void recordStall(long durationNanos) {
        stalledNanos += durationNanos;
    }

    /** Live time now. */
    long liveTimeNanos(long nowNanos) {
        return liveNanos + Math.min(silenceNanos(nowNanos), maxSilenceNanos);
    }

    /** How long nobody was heard while this node ran. */
    long silenceNanos(long nowNanos) {
        return Math.max(0, nowNanos - lastPacketNanos - stalledNanos);
    }

    /** How often another node was heard. */
    long packetCount() {
        return packetCount;
    }

    /** How long until live time is {@code targetLiveNanos}; {@code Long.MAX_VALUE} when it will not be without hearing. */
    long nanosUntil(long nowNanos, long targetLiveNanos) {
        long remainingNanos = targetLiveNanos - liveTimeNanos(nowNanos);
        return remainingNanos <= Math.max(0, maxSilenceNanos - silenceNanos(nowNanos))
                ? Math.max(0, remainingNanos)
                : Long.MAX_VALUE;
    }

    /** Comparison of instants on a clock that may wrap, so by subtraction. */
    static final class Instants {
        private Instants() {}

        static long earlier(long first, long second) {
            return first - second <= 0 ? first : second;
        }

        static long later(long first, long second) {
            return first - second >= 0 ? first : second;
        }
    }
}
