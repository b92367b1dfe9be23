package dev.muster.simulation.downing;

import java.util.List;

/** Brings a new cluster to where all are up and have seen it, without letting time pass. */
final class Settling {
    private static final int MOST_ROUNDS = 20;

    private Settling() {}

    static void settle(List<Node> nodes) {
        Daemon first = nodes.get(0).daemon;
        first.form();
        for (Node node : nodes) {
            if (node.daemon != first && first.join(node.run)) {
                node.daemon.welcome(first.gossip());
            }
        }
        for (int round = 0; round < MOST_ROUNDS; round++) {
            first.act();
            for (Node from : nodes) {
                for (Node to : nodes) {
                    if (from != to) {
                        to.daemon.receive(from.run, from.daemon.gossip());
                    }
                }
            }
        }
    }
}
