package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * What an ownership epoch wants done by the owner actor. The messages that {@link Located}, {@link Drain} and {@link Released} ask for must reach a
 * node in the order in which these come out.
 */
public sealed interface OwnershipOutput {
    /** Calls the handler's method for this kind of output. */
    void dispatchTo(Handler handler);

    /** Answer a node's question with {@link ControlMessage.ShardLocated}: this node owns the shard. */
    record Located(NodeId to, long attempt, long epoch) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onLocated(this);
        }
    }

    /** Send a node {@link ControlMessage.DrainShard}: it is to hold its messages to the shard, and to flush its streams. */
    record Drain(NodeId to, long epoch, long round) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onDrain(this);
        }
    }

    /** Every message there will be is in a mailbox or held by its sender: the shard may be stopped. */
    record Quiesced() implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onQuiesced(this);
        }
    }

    /**
     * The hand-off is given up and questions are answered again: tell who began it.
     *
     * @param unflushedSenders the nodes it was waiting for, in order
     */
    record Reopen(List<NodeId> unflushedSenders) implements OwnershipOutput {
        /** Copies the list. */
        public Reopen {
            unflushedSenders = List.copyOf(unflushedSenders);
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.onReopen(this);
        }
    }

    /** Send a node {@link ControlMessage.ShardReleased}: the shard has stopped here, so it has to ask anew. */
    record Released(NodeId to, long epoch) implements OwnershipOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReleased(this);
        }
    }

    /** One method per kind of output, so a handler that forgets one does not compile. */
    interface Handler {
        void onLocated(Located output);

        void onDrain(Drain output);

        void onQuiesced(Quiesced output);

        void onReopen(Reopen output);

        void onReleased(Released output);
    }
}
