package dev.muster.simulation.downing;

import dev.muster.membership.lease.DowningOutput;

/** The outputs of downing that no simulation carries out. */
public interface SimulatedDowningHandler extends DowningOutput.Handler {
    @Override
    default void onLeaseExpiryChanged(DowningOutput.LeaseExpiryChanged output) {
        // looked up when it matters
    }

    @Override
    default void onLeaseAcquired(DowningOutput.LeaseAcquired output) {
        // told to people only
    }

    @Override
    default void onLeaseLost(DowningOutput.LeaseLost output) {
        // told to people only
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
