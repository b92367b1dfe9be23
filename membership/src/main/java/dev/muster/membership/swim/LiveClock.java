package dev.muster.membership.swim;

/**
 * A clock that advances only while this node is running and receiving packets. It stops once a silence reaches a limit,
 * and it excludes stalls of this process.
 *
 * <p>Suspicion timeouts use this clock. A node that was paused or cut off therefore still gives every suspect the full
 * time to refute after it recovers.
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

    /** Records that a packet arrived from another node. */
    void recordPacket(long nowNanos) {
        liveNanos = liveTimeNanos(nowNanos);
        lastPacketNanos = nowNanos;
        stalledNanos = 0;
        packetCount++;
    }

    /** Records that this process was stalled for the given time, ending now. */
    void recordStall(long durationNanos) {
        stalledNanos += durationNanos;
    }

    /** Returns the elapsed time, excluding stalls of this process and the part of each silence beyond the limit. */
    long liveTimeNanos(long nowNanos) {
        return liveNanos + Math.min(silenceNanos(nowNanos), maxSilenceNanos);
    }

    /** Returns the time since the last packet, excluding stalls. */
    long silenceNanos(long nowNanos) {
        return Math.max(0, nowNanos - lastPacketNanos - stalledNanos);
    }

    /** Returns the number of packets recorded so far. */
    long packetCount() {
        return packetCount;
    }

    /**
     * Returns the time until this clock reaches {@code targetLiveNanos}, or {@code Long.MAX_VALUE} if it would stop
     * before then unless a packet arrives.
     */
    long nanosUntil(long nowNanos, long targetLiveNanos) {
        long remainingNanos = targetLiveNanos - liveTimeNanos(nowNanos);
        return remainingNanos <= Math.max(0, maxSilenceNanos - silenceNanos(nowNanos))
                ? Math.max(0, remainingNanos)
                : Long.MAX_VALUE;
    }

    /** Compares {@code System.nanoTime()} values by subtraction, which remains correct when they overflow. */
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
