package dev.muster.benchmarks.watch;

/**
 * The update that every subject delivers.
 *
 * @param sequence counts from 1 in each channel; 0 marks a probe
 * @param dueNanos when the update was due to be sent, on the clock of {@code System.nanoTime()}, which all JVMs on one
 *     machine share
 */
public record Tick(long sequence, long dueNanos) {
    /** Is sent until it reaches every subscriber, because not all subjects report when a subscription is in effect. */
    static final Tick PROBE = new Tick(0, 0);
}
