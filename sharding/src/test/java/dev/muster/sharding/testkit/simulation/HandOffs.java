package dev.muster.sharding.testkit.simulation;

/** Starts a hand-off at a chosen moment, where an injected fault would draw one. */
public final class HandOffs {
    private HandOffs() {}

    /** Hands off the shard of an active entity. */
    public static void start(SimulatedCluster cluster, String type, String id) {
        SimulatedNode owner = cluster.runningNodes().stream()
                .filter(node -> node.findActivation(type, id).isPresent())
                .findAny()
                .orElseThrow();
        cluster.submit(owner.gateway(type).shard()::handOff);
    }
}
