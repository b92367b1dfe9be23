package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import java.util.List;

/**
 * What an ownership epoch wants done by the owner actor. The messages that {@link Located}, {@link Drain} and {@link Released} ask for must reach a
 * node in the order in which these come out.
 */
public sealed interface OwnershipOutput {
    /** Calls the handler's method for this kind of output. */
    void handledBy(Handler handler);

    /** Answer a node's question with {@link ControlMessage.ShardLocated}: this node owns the shard. */
    record Located(NodeId to, long attempt, long epoch) implements OwnershipOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.located(this);
        }
    }

    /** Send a node {@link ControlMessage.DrainShard}: it is to hold its messages to the shard, and to flush its streams. */
    record Drain(NodeId to, long epoch, long round) implements OwnershipOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.drain(this);
        }
    }

    /** Every message there will be is in a mailbox or held by its sender: the shard may be stopped. */
    record Quiet() implements OwnershipOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.quiet(this);
        }
    }

    /**
     * The hand-off is given up and questions are answered again: tell who began it.
     *
     * @param unflushed the nodes it was waiting for, in order
     */
    record Reopen(List<NodeId> unflushed) implements OwnershipOutput {
        /** Copies the list. */
        public Reopen {
            unflushed = List.copyOf(unflushed);
        }

        @Override
        public void handledBy(Handler handler) {
            handler.reopen(this);
        }
    }

    /** Send a node {@link ControlMessage.ShardReleased}: the shard has stopped here, so it has to ask anew. */
    record Released(NodeId to, long epoch) implements OwnershipOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.released(this);
        }
    }

    /** One method per kind of output, so a handler that forgets one does not compile. */
    interface Handler {
        void located(Located output);

        void drain(Drain output);

        void quiet(Quiet output);

        void reopen(Reopen output);

        void released(Released output);
    }
}
