package dev.muster.simulation.downing;

import dev.muster.membership.lease.Output;

/** The outputs of downing that no simulation carries out. */
public interface SimulatedShell extends Output.Handler {
    @Override
    default void lease(Output.Lease output) {
        // looked up when it matters
    }

    @Override
    default void entitled(Output.Entitled output) {
        // told to people only
    }

    @Override
    default void lapsed(Output.Lapsed output) {
        // told to people only
    }

    @Override
    default void acquire(Output.Acquire output) {
        throw new AssertionError("no strategy here needs " + output);
    }

    @Override
    default void release(Output.Release output) {
        throw new AssertionError("no strategy here needs " + output);
    }
}
