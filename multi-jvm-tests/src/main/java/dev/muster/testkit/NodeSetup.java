package dev.muster.testkit;

import dev.muster.runtime.Node;

/**
 * Applies additional settings to each node of a test cluster. Name the implementation in {@link ClusterTest#setup}. It
 * is instantiated in every node's JVM and needs a no-argument constructor.
 */
@FunctionalInterface
public interface NodeSetup {
    /**
     * Configures a node. This runs in the node's JVM before the node starts. The host, port, seeds and data directory
     * are already set and must not be changed.
     *
     * @param name the node's name in the test, such as {@code n1}
     * @param node the builder of the node
     */
    void prepare(String name, Node.Builder node);

    /** The default setup, which changes nothing. */
    final class Plain implements NodeSetup {
        /** Creates the setup. */
        public Plain() {}

        @Override
        public void prepare(String name, Node.Builder node) {
            // Intentionally empty: the default setup leaves the builder unchanged.
        }
    }
}
