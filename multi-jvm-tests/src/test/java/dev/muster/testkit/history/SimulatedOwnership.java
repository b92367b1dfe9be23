package dev.muster.testkit.history;

import java.util.SplittableRandom;

/**
 * Simulates one entity and a sender whose messages may be lost. The entity is handed off, lost with its node, or fenced
 * when its node is wrongly considered dead.
 */
final class SimulatedOwnership {
    private final SplittableRandom random;
    private final HistoryBuilder history;
    private long time;
    private long epoch;
    private long sequence;
    private long lastDelivered;
    private String node = "n0";
    private String incarnation = "i0";
    private String fencedIncarnation = "";

    SimulatedOwnership(long seed, HistoryBuilder history) {
        this.random = new SplittableRandom(seed);
        this.history = history;
        activate();
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) {
            switch (random.nextInt(10)) {
                case 0 -> handOff();
                case 1 -> loseNode();
                case 2 -> fence();
                case 3 -> writeOfFenced(Acceptance.REJECTED);
                case 4 -> write();
                default -> send();
            }
        }
    }

    void handOff() {
        history.seen(new Event.Deactivated(++time, node, "cart", incarnation));
        activate();
    }

    /** Starts a new incarnation while the old one keeps running, with its writes rejected. */
    void fence() {
        fencedIncarnation = incarnation;
        activate();
    }

    void writeOfFenced(Acceptance acceptance) {
        if (!fencedIncarnation.isEmpty()) {
            history.seen(new Event.Effect(tick(), tick(), "cart", fencedIncarnation, acceptance));
        }
    }

    /** Injects a defect: a second incarnation with the same epoch. */
    void activateTwice() {
        history.seen(new Event.Activated(++time, "twin", "cart", "twin", epoch));
    }

    void send() {
        Operation send = new Operation.Send("a", "cart", ++sequence);
        int dice = random.nextInt(6);
        if (dice == 0) {
            history.unknown(tick(), tick(), "a", send);
        } else if (dice == 1) {
            history.failed(tick(), tick(), "a", send);
        } else {
            long from = ++time;
            deliver(sequence);
            history.ok(from, ++time, "a", send);
        }
    }

    /** Injects a defect: the last message is delivered again. */
    void deliverAgain() {
        deliver(lastDelivered);
    }

    /** Injects a defect: a message is acknowledged but never delivered. */
    void loseAcknowledged() {
        history.ok(tick(), tick(), "a", new Operation.Send("a", "cart", ++sequence));
    }

    /** Injects a defect: two messages are delivered out of order. */
    void swapTwo() {
        long from = ++time;
        deliver(sequence + 2);
        deliver(sequence + 1);
        history.ok(from, ++time, "a", new Operation.Send("a", "cart", ++sequence));
        history.ok(from, time, "b", new Operation.Send("a", "cart", ++sequence));
    }

    private void loseNode() {
        history.seen(new Event.NodeEnded(++time, node));
        activate();
    }

    private void write() {
        history.seen(new Event.Effect(tick(), tick(), "cart", incarnation, Acceptance.ACCEPTED));
    }

    private void activate() {
        epoch++;
        node = "n" + epoch;
        incarnation = "i" + epoch;
        history.seen(new Event.Activated(++time, node, "cart", incarnation, epoch));
    }

    private void deliver(long number) {
        lastDelivered = number;
        history.seen(new Event.Delivered(++time, "cart", "a", number));
    }

    private long tick() {
        return ++time;
    }
}
