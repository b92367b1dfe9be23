package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;

/** What a route wants done by its {@link ShardRouter}, in this order and before that path's lock is given back. */
public sealed interface RouteOutput {
    /** Calls the handler's method for this kind of output. */
    void dispatchTo(Handler handler);

    /** Ask who owns the shard: send the question to the shard's owner actor through this node's region. */
    record Locate(long attempt) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.sendLocateRequest(this);
        }
    }

    /** Hand what is held to the owner, in order; only then let senders through. */
    record Open(NodeId owner, long epoch) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.openRoute(this);
        }
    }

    /** Hold from now on; only then begin a grace period, and call {@link ShardRoute#onGracePeriodElapsed} with the turn when it is over. */
    record Close(long gracePeriodId) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.closeRoute(this);
        }
    }

    /** Tell the owner, on every stream that leads to it, that this is the last it gets under this epoch. */
    record Flush(NodeId owner, long epoch, long round) implements RouteOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.flushStreams(this);
        }
    }

    /** One method per kind of output, so a handler that forgets one does not compile. */
    interface Handler {
        void sendLocateRequest(Locate output);

        void openRoute(Open output);

        void closeRoute(Close output);

        void flushStreams(Flush output);
    }
}
