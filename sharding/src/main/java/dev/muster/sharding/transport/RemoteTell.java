package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.Told;

/** Stands for whoever on another node tells something through a stream; what goes back takes the same way. Thread safe. */
record RemoteTell(Network network, NodeId from, int stream) implements Told {
    @Override
    public void notYet(Delivery request, String text) {
        network.streamsTo(from).get(stream).giveBack(request, text);
    }
}
