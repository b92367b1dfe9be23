package dev.muster.faults.link;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.Reordering;

/**
 * The faults that affect each message or packet on a link. All probabilities are at least 0 and below 1.
 *
 * @param loss the probability that a message is dropped
 * @param duplication the probability that a second copy is delivered, with its own delay
 * @param replay the probability that a message triggers the redelivery of an earlier one
 * @param corruption the probability that bits of a message are flipped
 * @param reordering how often and how long messages are held back
 * @param delay the latency distribution
 * @param bandwidth the capacity of each direction
 */
public record LinkFaults(
        double loss,
        double duplication,
        double replay,
        double corruption,
        Reordering reordering,
        Delay delay,
        Bandwidth bandwidth) {
    /** A perfect link, which delivers every message once, unchanged and without delay. */
    public static final LinkFaults NONE = new LinkFaults(0, 0, 0, 0, Reordering.NONE, Delay.NONE, Bandwidth.UNLIMITED);

    /**
     * Validates the probabilities.
     *
     * @throws IllegalArgumentException if one is not at least 0 and below 1
     */
    public LinkFaults {
        Chance.requireProbability("loss", loss);
        Chance.requireProbability("duplication", duplication);
        Chance.requireProbability("replay", replay);
        Chance.requireProbability("corruption", corruption);
    }

    /** Returns a healthy link for simulations, with a delay of 0.1 to 1 ms and no other faults. */
    public static LinkFaults quiet() {
        return NONE.withDelay(Delay.between(100_000, 1_000_000));
    }

    /** Returns a bad link, with 20% loss, 10% duplication and a delay of 0.1 to 200 ms that reorders most messages. */
    public static LinkFaults harsh() {
        return NONE.withLoss(0.2).withDuplication(0.1).withDelay(Delay.between(100_000, 200_000_000));
    }

    /** Returns a copy with the given probability of loss. */
    public LinkFaults withLoss(double probability) {
        return new LinkFaults(probability, duplication, replay, corruption, reordering, delay, bandwidth);
    }

    /** Returns a copy with the given probability of duplication. */
    public LinkFaults withDuplication(double probability) {
        return new LinkFaults(loss, probability, replay, corruption, reordering, delay, bandwidth);
    }

    /** Returns a copy with the given probability of replay. */
    public LinkFaults withReplay(double probability) {
        return new LinkFaults(loss, duplication, probability, corruption, reordering, delay, bandwidth);
    }

    /** Returns a copy with the given probability of corruption. */
    public LinkFaults withCorruption(double probability) {
        return new LinkFaults(loss, duplication, replay, probability, reordering, delay, bandwidth);
    }

    /** Returns a copy with the given reordering. */
    public LinkFaults withReordering(Reordering next) {
        return new LinkFaults(loss, duplication, replay, corruption, next, delay, bandwidth);
    }

    /** Returns a copy with the given latency distribution. */
    public LinkFaults withDelay(Delay next) {
        return new LinkFaults(loss, duplication, replay, corruption, reordering, next, bandwidth);
    }

    /** Returns a copy with the given bandwidth limit. */
    public LinkFaults withBandwidth(Bandwidth next) {
        return new LinkFaults(loss, duplication, replay, corruption, reordering, delay, next);
    }
}
