package dev.muster.testkit;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.FaultKind;
import dev.muster.faults.Links;
import dev.muster.faults.Reordering;
import java.time.Duration;

/**
 * A selection of links in a {@link Network}, on which faults can be started. If two faults of the same kind affect one
 * link, the later one applies. This class is thread safe.
 */
public final class NetworkLinks {
    private static final long DEFAULT_QUEUE_BYTES = 65_536;

    private final Network network;
    private final Links links;

    NetworkLinks(Network network, Links links) {
        this.network = network;
        this.links = links;
    }

    /**
     * Drops packets at random. Requires {@code FaultKind.LOSS}.
     *
     * @param probability the probability per packet, at least 0 and less than 1
     */
    public FaultInForce loss(double probability) {
        return network.begin(new Effect.Unreliable(FaultKind.LOSS, probability, links));
    }

    /**
     * Duplicates packets at random. Requires {@code FaultKind.DUPLICATION}.
     *
     * @param probability the probability per packet, at least 0 and less than 1
     */
    public FaultInForce duplication(double probability) {
        return network.begin(new Effect.Unreliable(FaultKind.DUPLICATION, probability, links));
    }

    /**
     * Flips bits in packets at random. Requires {@code FaultKind.CORRUPTION}.
     *
     * @param probability the probability per packet, at least 0 and less than 1
     */
    public FaultInForce corruption(double probability) {
        return network.begin(new Effect.Unreliable(FaultKind.CORRUPTION, probability, links));
    }

    /** Delays all traffic by a fixed time in each selected direction. Requires {@code FaultKind.DELAY}. */
    public FaultInForce delay(Duration delay) {
        return delay(delay, delay);
    }

    /**
     * Delays each packet by a random time between {@code min} and {@code max}, so packets may be reordered. Requires
     * {@code FaultKind.DELAY}.
     */
    public FaultInForce delay(Duration min, Duration max) {
        return network.begin(new Effect.Delayed(Delay.between(min.toNanos(), max.toNanos()), links));
    }

    /**
     * Holds back random packets for {@code delay}, so that later packets overtake them. Requires
     * {@code FaultKind.REORDERING}.
     *
     * @param probability the probability per packet, at least 0 and less than 1
     */
    public FaultInForce reordering(double probability, Duration delay) {
        return network.begin(new Effect.Reordered(new Reordering(probability, delay.toNanos()), links));
    }

    /**
     * Limits the bandwidth of each selected direction, with a queue of 64 KiB. Requires {@code FaultKind.BANDWIDTH}.
     *
     * @param bytesPerSecond the rate limit, at least 1
     */
    public FaultInForce bandwidth(long bytesPerSecond) {
        return bandwidth(bytesPerSecond, DEFAULT_QUEUE_BYTES);
    }

    /**
     * Limits the bandwidth of each selected direction. Requires {@code FaultKind.BANDWIDTH}.
     *
     * @param bytesPerSecond the rate limit, at least 1
     * @param queueBytes the number of bytes that may be queued, at least 1
     */
    public FaultInForce bandwidth(long bytesPerSecond, long queueBytes) {
        return network.begin(new Effect.Narrow(new Bandwidth(bytesPerSecond, queueBytes), links));
    }

    /** Returns the selection in the syntax of a fault plan. */
    @Override
    public String toString() {
        return links.toString();
    }
}
