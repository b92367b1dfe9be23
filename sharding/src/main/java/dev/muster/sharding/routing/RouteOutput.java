package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;

/** What a route wants done by its {@link ShardPath}, in this order and before that path's lock is given back. */
public sealed interface RouteOutput {
    /** Calls the handler's method for this kind of output. */
    void handledBy(Handler handler);

    /** Ask who owns the shard: send the question to the shard's owner actor through this node's region. */
    record Ask(long attempt) implements RouteOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.ask(this);
        }
    }

    /** Hand what is held to the owner, in order; only then let senders through. */
    record Open(NodeId owner, long epoch) implements RouteOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.open(this);
        }
    }

    /** Hold from now on; only then begin a grace period, and call {@link Route#quiet} with the turn when it is over. */
    record Shut(long turn) implements RouteOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.shut(this);
        }
    }

    /** Tell the owner, on every stream that leads to it, that this is the last it gets under this epoch. */
    record Flushed(NodeId owner, long epoch, long round) implements RouteOutput {
        @Override
        public void handledBy(Handler handler) {
            handler.flushed(this);
        }
    }

    /** One method per kind of output, so a handler that forgets one does not compile. */
    interface Handler {
        void ask(Ask output);

        void open(Open output);

        void shut(Shut output);

        void flushed(Flushed output);
    }
}
