package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.NodeId;

/**
 * An action that a {@link ShardRoute} returns. Its {@code ShardRouter} performs the actions in order, before releasing
 * its lock.
 */
public sealed interface RouteOutput {
    /** Calls the handler's method for this kind of output. */
    void dispatchTo(Handler handler);

    /** Send a locate request to the shard's owner actor through this node's region. */
    record Locate(long attempt) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.sendLocateRequest(this);
        }
    }

    /** Send the held messages to the owner in order, and only then let senders use the route directly. */
    record Open(NodeId owner, long epoch) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.openRoute(this);
        }
    }

    /**
     * Start holding messages, then start a grace period, and call {@link ShardRoute#onGracePeriodElapsed} with the id
     * when it has elapsed.
     */
    record Close(long gracePeriodId) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.closeRoute(this);
        }
    }

    /** Send a flush marker on every stream to the owner, to signal that no more messages follow in this epoch. */
    record Flush(NodeId owner, long epoch, long round) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.flushStreams(this);
        }
    }

    /** Has one method per kind of output, so the compiler checks that all are handled. */
    interface Handler {
        void sendLocateRequest(Locate output);

        void openRoute(Open output);

        void closeRoute(Close output);

        void flushStreams(Flush output);
    }
}
