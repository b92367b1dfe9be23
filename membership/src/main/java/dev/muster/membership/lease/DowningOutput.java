package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/** What {@link DowningStateMachine} asks of its shell, to be carried out in order. */
public sealed interface DowningOutput {
    /** Calls the method of {@code handler} that is for this kind. */
    void dispatchTo(Handler handler);

    /** Send {@code message} to {@code to}; it may be lost. */
    record Send(NodeId to, LeaseMessage message) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onSend(this);
        }
    }

    /** Try to connect to where {@code node} listens, and say what became of it. */
    record ProbePort(NodeId node) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onProbePort(this);
        }
    }

    /** This node may act until then, on its monotonic clock, and not beyond; replaces what was said before. */
    record LeaseExpiryChanged(long expiryNanos) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onLeaseExpiryChanged(this);
        }
    }

    /** This node has a lease, and had none before. */
    record LeaseAcquired() implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onLeaseAcquired(this);
        }
    }

    /** The lease of this node has ended, as these members did not grant it another: for people, who want to know why it does nothing. */
    record LeaseLost(SortedSet<NodeId> missingGrantors) implements DowningOutput {
        /** Copies the members. */
        public LeaseLost {
            missingGrantors = Collections.unmodifiableSortedSet(new TreeSet<>(missingGrantors));
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.onLeaseLost(this);
        }
    }

    /**
     * A removed member may act until then: let nothing that it hosted start elsewhere before. Later outputs of this
     * kind add to earlier ones.
     */
    record RemovedUnfenced(NodeId node, long expiryNanos) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onRemovedUnfenced(this);
        }
    }

    /** {@code node} can act no more and is being downed: whoever watches it need not wait until it is silent for long. */
    record Fenced(NodeId node) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onFenced(this);
        }
    }

    /** Down the victims of {@code decision}. */
    record Down(Decision decision) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onDown(this);
        }
    }

    /** Acquire the lease that is kept outside of the cluster, after that delay, and say whether that succeeded. */
    record AcquireExternalLease(Duration delay) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onAcquireExternalLease(this);
        }
    }

    /** Ask the store what it keeps of this cluster. */
    record ReadRecord() implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReadRecord(this);
        }
    }

    /** Have the store replace what it keeps. */
    record WriteRecord(ClusterRecord next) implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onWriteRecord(this);
        }
    }

    /** Release that lease. */
    record ReleaseExternalLease() implements DowningOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReleaseExternalLease(this);
        }
    }

    /** One method per kind of output, so a shell that forgets one does not compile. */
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
