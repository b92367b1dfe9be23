package dev.muster.testkit.formation;

import dev.muster.testkit.ClusterTest;

/** How the nodes of a {@link ClusterTest} form a cluster. */
public enum Formation {
    /**
     * The first node forms the cluster with itself as the only seed. Other nodes, including restarted ones, join
     * through the nodes that are running at the time. This is the fastest option for tests that are not about
     * formation.
     */
    FIRST_ALONE,
    /**
     * Every node uses the addresses of all initial nodes as its seeds, in the same order and on every start. All JVMs
     * are forked first, and then the nodes start simultaneously. Use this to test formation itself.
     */
    TOGETHER
}
