package dev.muster.runtime;

import dev.muster.runtime.node.NodeComponents;
import dev.muster.sharding.Sharding;

/** Gives tests in other packages access to the internals of a node. */
public final class NodeAccess {
    private NodeAccess() {}

    public static Sharding sharding(Node node) {
        return node.components().services().sharding();
    }

    public static NodeComponents components(Node node) {
        return node.components();
    }
}
