package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.record.ClusterRecord;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An action or notification that {@link DowningStateMachine} returns to the actor that runs it. Outputs must be handled
 * in order.
 */
public sealed interface DowningOutput {
    /** Calls the method of {@code handler} that matches this output's type. */
    default void dispatchTo(Handler handler) {
        if (this instanceof Send output) {
            handler.onSend(output);
        } else if (this instanceof ProbePort output) {
            handler.onProbePort(output);
        } else if (this instanceof LeaseExpiryChanged output) {
            handler.onLeaseExpiryChanged(output);
        } else if (this instanceof LeaseAcquired output) {
            handler.onLeaseAcquired(output);
        } else if (this instanceof LeaseLost output) {
            handler.onLeaseLost(output);
        } else if (this instanceof RemovedUnfenced output) {
            handler.onRemovedUnfenced(output);
        } else if (this instanceof Fenced output) {
            handler.onFenced(output);
        } else if (this instanceof Down output) {
            handler.onDown(output);
        } else if (this instanceof AcquireExternalLease output) {
            handler.onAcquireExternalLease(output);
        } else if (this instanceof ReadRecord output) {
            handler.onReadRecord(output);
        } else if (this instanceof WriteRecord output) {
            handler.onWriteRecord(output);
        } else if (this instanceof ReleaseExternalLease output) {
            handler.onReleaseExternalLease(output);
        } else {
            throw new AssertionError("unhandled " + this);
        }
    }

    /** Sends a message to another member. Delivery is not guaranteed. */
    record Send(NodeId to, LeaseMessage message) implements DowningOutput {}

    /** Probes the port of {@code node}. The result must be reported back to the state machine. */
    record ProbePort(NodeId node) implements DowningOutput {}

    /**
     * Sets the time on the monotonic clock until which this node may act. It replaces the previous expiry, even if that
     * was later.
     */
    record LeaseExpiryChanged(long expiryNanos) implements DowningOutput {}

    /** Signals that this node has obtained a lease after being without one. */
    record LeaseAcquired() implements DowningOutput {}

    /**
     * Signals that this node's lease has expired because the listed members did not grant a renewal. It is logged so
     * that an operator can see why the node stopped serving.
     */
    record LeaseLost(SortedSet<NodeId> missingGrantors) implements DowningOutput {
        public LeaseLost {
            missingGrantors = Collections.unmodifiableSortedSet(new TreeSet<>(missingGrantors));
        }
    }

    /**
     * Signals that a removed member may still act until {@code expiryNanos}, so nothing that it hosted may start
     * elsewhere before then. A later output of this type does not cancel an earlier one.
     */
    record RemovedUnfenced(NodeId node, long expiryNanos) implements DowningOutput {}

    /**
     * Signals that {@code node} can no longer act and is being downed, so the failure detector need not wait for it to
     * time out.
     */
    record Fenced(NodeId node) implements DowningOutput {}

    /** Downs the victims of {@code decision} in Pekko Cluster. */
    record Down(Decision decision) implements DowningOutput {}

    /** Acquires the external lease after {@code delay}. The result must be reported back to the state machine. */
    record AcquireExternalLease(Duration delay) implements DowningOutput {}

    /** Reads the cluster record from the store. */
    record ReadRecord() implements DowningOutput {}

    /** Replaces the cluster record in the store by compare-and-set. */
    record WriteRecord(ClusterRecord next) implements DowningOutput {}

    /** Releases the external lease. */
    record ReleaseExternalLease() implements DowningOutput {}

    /** Has one method per output type, so that an implementation that misses a type does not compile. */
    interface Handler {
        void onSend(Send output);

        void onProbePort(ProbePort output);

        void onLeaseExpiryChanged(LeaseExpiryChanged output);

        void onLeaseAcquired(LeaseAcquired output);

        void onLeaseLost(LeaseLost output);

        void onRemovedUnfenced(RemovedUnfenced output);

        void onFenced(Fenced output);

        void onDown(Down output);

        void onAcquireExternalLease(AcquireExternalLease output);

        void onReadRecord(ReadRecord output);

        void onWriteRecord(WriteRecord output);

        void onReleaseExternalLease(ReleaseExternalLease output);
    }
}
