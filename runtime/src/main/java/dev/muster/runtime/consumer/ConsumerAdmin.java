package dev.muster.runtime.consumer;

import dev.muster.runtime.Node;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Gives the admin routes and the console access to the consumers of a node. Thread safe; no method blocks. */
public final class ConsumerAdmin implements Extension {
    private static final Id ID = new Id();

    private volatile Consumers consumers = new Consumers(List.of());

    private ConsumerAdmin() {}

    public static ConsumerAdmin of(Node node) {
        return ID.get(node.system());
    }

    void attach(Consumers attached) {
        consumers = attached;
    }

    /** Returns the names of the consumers that the node was started with, in alphabetical order. */
    public List<String> names() {
        return consumers.names();
    }

    /**
     * Returns the shares on this node that are failing or hanging, ordered by consumer and share. It reads only memory.
     * A call that hangs appears after about a minute.
     */
    public List<StalledShare> localStalledShares() {
        return consumers.localStalledShares();
    }

    /**
     * Queries all shares of a consumer, and leaves out those that do not reply in time.
     *
     * @throws IllegalArgumentException if the node was started without that consumer
     */
    public CompletionStage<ConsumerOverview> queryOverview(String name, Duration timeout) {
        AttachedConsumer<?> consumer = consumers.requireConsumer(name);
        return consumer.collectAvailableReports(timeout)
                .thenApply(reports -> ConsumerOverview.combine(consumer, reports));
    }

    private static final class Id extends AbstractExtensionId<ConsumerAdmin> {
        @Override
        public ConsumerAdmin createExtension(ExtendedActorSystem system) {
            return new ConsumerAdmin();
        }
    }
}
