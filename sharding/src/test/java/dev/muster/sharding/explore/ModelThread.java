package dev.muster.sharding.explore;

import dev.muster.simulation.StateDigest;
import org.jspecify.annotations.Nullable;

/**
 * A thread that carries one message at a time through a node's gate: a sender, the receiving end of a stream, or the
 * thread that delivers held messages.
 */
final class ModelThread {
    static final int HELD = -2;
    static final int NO_ACTIVATION = -1;

    enum Phase {
        OUTSIDE,
        SAW_ROUTE,
        SAW_ACTIVATION
    }

    final int node;
    Phase phase = Phase.OUTSIDE;

    @Nullable
    Item item;

    int seenTarget = HELD;
    int seenEpoch;
    int seenActivation = NO_ACTIVATION;
    int seenOwnership;

    ModelThread(int node) {
        this.node = node;
    }

    ModelThread copy() {
        ModelThread copy = new ModelThread(node);
        copy.phase = phase;
        copy.item = item;
        copy.seenTarget = seenTarget;
        copy.seenEpoch = seenEpoch;
        copy.seenActivation = seenActivation;
        copy.seenOwnership = seenOwnership;
        return copy;
    }

    Item carried() {
        Item carried = item;
        if (carried == null) {
            throw new AssertionError("an agent in " + phase + " carries nothing");
        }
        return carried;
    }

    /** Clears everything the thread has read, so that equivalent states have the same digest. */
    void leave() {
        phase = Phase.OUTSIDE;
        item = null;
        seenTarget = HELD;
        seenEpoch = 0;
        seenActivation = NO_ACTIVATION;
        seenOwnership = 0;
    }

    @SuppressWarnings("EnumOrdinal") // digests are never persisted
    void digest(StateDigest digest) {
        Item carried = item;
        digest.add(phase.ordinal() + 64L * (seenTarget + 2) + 4096L * (seenActivation + 1));
        digest.add(seenEpoch * 1024L
                + ((long) seenOwnership << 40)
                + (carried == null ? -1 : carried.b() * 32L + carried.c()));
        digest.add(carried == null ? -1 : carried.a());
    }
}
