package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Place;
import dev.muster.faults.Attachment;
import dev.muster.faults.Direction;
import dev.muster.faults.LinkState;
import dev.muster.faults.nftables.NftablesNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Where the nodes of a cluster live: at addresses with the packet filter between them, where this machine has one. */
final class Network implements AutoCloseable {
    private final Optional<NftablesNetwork> network;
    private int nodes;

    private Network(Optional<NftablesNetwork> network) {
        this.network = network;
    }

    static Network open() throws IOException {
        return new Network(
                NftablesNetwork.unavailable().isEmpty() ? Optional.of(NftablesNetwork.open()) : Optional.empty());
    }

    /** The place of the next node. */
    Place next() {
        String name = name(nodes++);
        return network.map(filtered -> attach(filtered, name)).orElseGet(Place::free);
    }

    private static Place attach(NftablesNetwork network, String name) {
        try {
            Attachment place = network.attach(name);
            return new Place(place.host(), place.port());
        } catch (IOException e) {
            throw new UncheckedIOException("no place for " + name, e);
        }
    }

    /** Cuts a node off from all others, both ways; does nothing where there is no packet filter. */
    void cutOff(int node) {
        set(node, LinkState.CLEAR.cut());
    }

    /** Ends that. */
    void heal(int node) {
        set(node, LinkState.CLEAR);
    }

    private void set(int node, LinkState state) {
        for (int other = 0; other < nodes; other++) {
            if (other != node) {
                Direction out = new Direction(name(node), name(other));
                network.ifPresent(filtered -> {
                    filtered.set(out, state);
                    filtered.set(out.reversed(), state);
                });
            }
        }
    }

    private static String name(int node) {
        return "n" + node;
    }

    @Override
    public void close() {
        network.ifPresent(NftablesNetwork::close);
    }
}
