package dev.muster.simulation.downing;

import dev.muster.membership.resolver.DowningOutput;

/** Provides default handlers for the downing outputs that no simulation executes. */
public interface SimulatedDowningHandler extends DowningOutput.Handler {
    @Override
    default void onLeaseExpiryChanged(DowningOutput.LeaseExpiryChanged output) {
        // Nothing to do: the simulation asks the state machine whether the lease is valid, instead of tracking its
        // expiry time.
    }

    @Override
    default void onLeaseAcquired(DowningOutput.LeaseAcquired output) {
        // Nothing to do: acquiring a lease is reported only as a diagnostic for operators.
    }

    @Override
    default void onLeaseLost(DowningOutput.LeaseLost output) {
        // Nothing to do: losing a lease is reported only as a diagnostic for operators.
    }

    @Override
    default void onAcquireExternalLease(DowningOutput.AcquireExternalLease output) {
        throw new AssertionError("no simulated strategy uses an external lease, but got " + output);
    }

    @Override
    default void onReleaseExternalLease(DowningOutput.ReleaseExternalLease output) {
        throw new AssertionError("no simulated strategy uses an external lease, but got " + output);
    }
}
