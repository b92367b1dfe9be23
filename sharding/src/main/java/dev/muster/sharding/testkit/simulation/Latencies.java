package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.InjectedFault;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Delays messages and store operations. Those on one channel arrive in the order in which they were sent, and different
 * channels overtake each other at random. Not thread safe.
 */
final class Latencies {
    private static final Duration MIN_LATENCY = Duration.ofNanos(100_000);
    private static final Duration MAX_LATENCY = Duration.ofMillis(5);
    private static final Duration MIN_INJECTED_DELAY = Duration.ofMillis(20);
    private static final Duration MAX_INJECTED_DELAY = Duration.ofSeconds(8);

    /** The longest chain of messages and store operations in which each is sent on arrival of the previous one. */
    private static final int MAX_CHAIN_LENGTH = 200_000;

    private final VirtualScheduler scheduler;
    private final FaultInjector faults;
    private final Trace trace;
    private final boolean isInstant;
    private final Map<String, Long> lastArrivalNanos = new HashMap<>();
    private int inFlightCount;
    private Arrival latestArrival = new Arrival(-1, -1, 0);

    /** When something arrived, in which run of the loop, and how long the chain was that led to it. */
    private record Arrival(long timeNanos, long run, int chainLength) {}

    Latencies(VirtualScheduler scheduler, FaultInjector faults, Trace trace, boolean isInstant) {
        this.scheduler = scheduler;
        this.faults = faults;
        this.trace = trace;
        this.isInstant = isInstant;
    }

    /** Runs {@code arrival} after the channel's latency. An injected delay is reported at {@code participant}. */
    void transmit(String channel, String participant, Runnable arrival) {
        transmit(channel, participant, true, arrival);
    }

    void transmit(String channel, String participant, boolean mayBeDelayed, Runnable arrival) {
        long latencyNanos = drawLatencyNanos(channel, participant, mayBeDelayed);
        long arrivalNanos = lastArrivalNanos.merge(channel, scheduler.nanoTime() + latencyNanos, Math::max);
        transmitUnordered(arrivalNanos - scheduler.nanoTime(), arrival);
    }

    /** Is like {@link #transmit}, but for a pool of connections, on which one message can overtake another. */
    void transmitInAnyOrder(String channel, String participant, Runnable arrival) {
        transmitUnordered(drawLatencyNanos(channel, participant, true), arrival);
    }

    private long drawLatencyNanos(String channel, String participant, boolean mayBeDelayed) {
        long latencyNanos = isInstant ? 0 : faults.drawNanos("latency", channel, MIN_LATENCY, MAX_LATENCY);
        if (mayBeDelayed && faults.strikes(InjectedFault.DELAY, channel)) {
            long delayNanos = drawInjectedDelayNanos(channel);
            trace.addFault(
                    participant, () -> channel + " is delayed by " + TimeUnit.NANOSECONDS.toMillis(delayNanos) + " ms");
            latencyNanos += delayNanos;
        }
        return latencyNanos;
    }

    void transmitUnordered(long delayNanos, Runnable arrival) {
        boolean continuesChain = !isInstant
                && latestArrival.timeNanos() == scheduler.nanoTime()
                && latestArrival.run() == scheduler.outerRunCount();
        int chainLength = continuesChain ? latestArrival.chainLength() + 1 : 1;
        inFlightCount++;
        scheduler.runAfter(delayNanos, () -> {
            inFlightCount--;
            if (chainLength > MAX_CHAIN_LENGTH) {
                throw new AssertionError("More than " + MAX_CHAIN_LENGTH + " messages and writes followed each other"
                        + " without a pause; the application seems to be in an endless loop");
            }
            latestArrival = new Arrival(scheduler.nanoTime(), scheduler.outerRunCount(), chainLength);
            arrival.run();
        });
    }

    long drawInjectedDelayNanos(String subject) {
        return faults.drawNanos("delay", subject, MIN_INJECTED_DELAY, MAX_INJECTED_DELAY);
    }

    boolean isAnythingInFlight() {
        return inFlightCount > 0;
    }
}
