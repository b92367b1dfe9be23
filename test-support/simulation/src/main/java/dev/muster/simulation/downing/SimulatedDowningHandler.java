package dev.muster.simulation.downing;

import dev.muster.membership.lease.DowningOutput;

/** Provides default handlers for the downing outputs that no simulation executes. */
public interface SimulatedDowningHandler extends DowningOutput.Handler {
    @Override
    default void onLeaseExpiryChanged(DowningOutput.LeaseExpiryChanged output) {
        // The simulation queries the lease directly when it needs it.
    }

    @Override
    default void onLeaseAcquired(DowningOutput.LeaseAcquired output) {
        // This output is only for operators.
    }

    @Override
    default void onLeaseLost(DowningOutput.LeaseLost output) {
        // This output is only for operators.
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
