package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * An action that an {@link OwnershipEpoch} returns for the owner actor to perform. The messages for {@link Located},
 * {@link Drain} and {@link Released} must reach each node in the order of the outputs.
 */
public sealed interface OwnershipOutput {
    /** Calls the handler's method for this kind of output. */
    void dispatchTo(Handler handler);

    /** Reply to a locate request with {@code ShardLocated}, which names this node as the owner. */
    record Located(NodeId to, long attempt, long epoch) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onLocated(this);
        }
    }

    /**
     * Send {@code DrainShard} to a node, so that it holds its messages for the shard and flushes its
     * streams.
     */
    record Drain(NodeId to, long epoch, long round) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onDrain(this);
        }
    }

    /** Report that the shard can be stopped: every message is either in a mailbox or held by its sender. */
    record Quiesced() implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onQuiesced(this);
        }
    }

    /**
     * Report to the requester that the hand-off was abandoned and the shard is serving again.
     *
     * @param unflushedSenders the nodes that had not flushed their streams, sorted
     */
    record Reopen(List<NodeId> unflushedSenders) implements OwnershipOutput {
        public Reopen {
            unflushedSenders = List.copyOf(unflushedSenders);
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.onReopen(this);
        }
    }

    /** Send {@code ShardReleased} to a node, so that it locates the stopped shard again. */
    record Released(NodeId to, long epoch) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReleased(this);
        }
    }

    /** Has one method per kind of output, so the compiler checks that all are handled. */
    interface Handler {
        void onLocated(Located output);

        void onDrain(Drain output);

        void onQuiesced(Quiesced output);

        void onReopen(Reopen output);

        void onReleased(Released output);
    }
}
