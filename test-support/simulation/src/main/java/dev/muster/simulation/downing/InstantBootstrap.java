package dev.muster.simulation.downing;

import java.util.List;

/** Forms an initial cluster in which all nodes are up and the gossip has converged, without advancing virtual time. */
final class InstantBootstrap {
    private static final int MAX_ROUNDS = 20;

    private InstantBootstrap() {}

    static void formConvergedCluster(List<SimulatedDowningNode> nodes) {
        ClusterDaemonModel first = nodes.get(0).daemon;
        first.formCluster();
        for (SimulatedDowningNode node : nodes) {
            if (node.daemon != first && first.tryAdmitJoiner(node.nodeIndex)) {
                node.daemon.onWelcome(first.gossip());
            }
        }
        for (int round = 0; round < MAX_ROUNDS; round++) {
            first.runLeaderActions();
            for (SimulatedDowningNode from : nodes) {
                for (SimulatedDowningNode to : nodes) {
                    if (from != to) {
                        to.daemon.mergeGossipAndCheckReplyNeeded(from.nodeIndex, from.daemon.gossip());
                    }
                }
            }
        }
    }
}
