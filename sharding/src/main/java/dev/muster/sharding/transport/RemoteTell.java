package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.delivery.Delivery;
import dev.muster.sharding.delivery.Told;

/** Stands for whoever on another node tells something. Thread safe. */
final class RemoteTell implements Told {
    private final Network network;
    private final NodeId from;
    private final int stream;

    /** For what comes from that node through that stream, and goes back the same way. */
    RemoteTell(Network network, NodeId from, int stream) {
        this.network = network;
        this.from = from;
        this.stream = stream;
    }

    @Override
    public void notYet(Delivery request, String text) {
        network.streamsTo(from).get(stream).giveBack(request, text);
    }
}
