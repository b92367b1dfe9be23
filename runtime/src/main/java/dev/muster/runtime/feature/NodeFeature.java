package dev.muster.runtime.feature;

import com.typesafe.config.Config;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.util.List;

/**
 * A capability that plugs into a node, such as views. Every node has all features, because their routes and metrics
 * exist even if the application declares nothing for them. A node calls its features in a fixed order.
 */
public interface NodeFeature {
    /** Returns the internal entity types that implement the feature. */
    default List<EntityType<?>> entityTypes() {
        return List.of();
    }

    /**
     * Checks the feature's declarations before the node opens anything.
     *
     * @return the roles that the node has to advertise
     */
    default List<String> configure(Config config, List<EntityType<?>> hosted, ProtocolTable protocol) {
        return List.of();
    }

    /**
     * Connects the feature to a node that has not joined yet, and adds its {@link NodeHooks}. Is called again, with
     * another node, if the start is retried.
     */
    void open(NodeServices node, NodeHooks hooks);
}
