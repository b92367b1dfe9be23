package dev.muster.runtime;

import dev.muster.sharding.Sharding;

/** Gives tests in other packages the parts of a node that are not API. */
public final class NodeAccess {
    private NodeAccess() {}

    public static Sharding sharding(Node node) {
        return node.sharding();
    }
}
