package dev.muster.simulation.downing;

/**
 * A processor of one or more simulated nodes, on which each message takes a fixed time to send and again to receive. Urgent
 * messages pass the others, as leases do on their own threads, and delay them.
 */
public final class Processor {
    private final long messageNanos;
    private long urgentUntilNanos;
    private long busyUntilNanos;

    public Processor(long messageNanos) {
        this.messageNanos = messageNanos;
    }

    /** Queues a message, and returns the time until it has been handled. */
    long charge(long nowNanos, boolean isUrgent) {
        busyUntilNanos = Math.max(busyUntilNanos, nowNanos) + messageNanos;
        if (!isUrgent) {
            return busyUntilNanos - nowNanos;
        }
        urgentUntilNanos = Math.max(urgentUntilNanos, nowNanos) + messageNanos;
        return urgentUntilNanos - nowNanos;
    }

    /** Returns how long a message that is not urgent would wait. */
    public long queuedNanos(long nowNanos) {
        return Math.max(0, busyUntilNanos - nowNanos);
    }
}
