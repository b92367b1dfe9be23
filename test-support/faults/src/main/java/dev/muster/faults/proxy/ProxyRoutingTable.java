package dev.muster.faults.proxy;

import dev.muster.faults.link.Chance;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkState;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Maps addresses to nodes and holds the {@link ProxyLink} of each direction. Confined to the proxy thread. */
final class ProxyRoutingTable {
    /**
     * The addresses of one node.
     *
     * @param name the name of the node
     * @param advertised the address that other nodes connect to, on which the proxy listens
     * @param bound the address on which the node itself listens
     */
    record NodeAddresses(String name, InetSocketAddress advertised, InetSocketAddress bound) {}

    /**
     * The path of one connection through the proxy.
     *
     * @param forward the link from the client to the target node
     * @param reverse the link from the target node to the client
     * @param target the address on which the target node listens
     * @param source the address from which the proxy connects, so that the target sees the client's address; null if
     *     the client is not a node
     */
    record Route(
            ProxyLink forward,
            ProxyLink reverse,
            InetSocketAddress target,
            @Nullable InetAddress source) {
        /**
         * Returns whether the client's SYN would be dropped. Only the forward link matters, because a SYN-ACK passes a
         * one-way cut.
         */
        boolean isCut() {
            return forward.faults().isCut();
        }
    }

    private final long seed;
    private final Map<InetAddress, NodeAddresses> nodesByAddress = new HashMap<>();
    private final SortedMap<Direction, ProxyLink> links = new TreeMap<>();
    /** The links from and to clients that are not nodes, by name. They never have faults. */
    private final SortedMap<String, ProxyLink> externalLinks = new TreeMap<>();

    ProxyRoutingTable(long seed) {
        this.seed = seed;
    }

    void addNode(NodeAddresses addresses) {
        nodesByAddress.put(addresses.advertised().getAddress(), addresses);
    }

    void setState(Direction direction, LinkState state, long nowNanos) {
        getOrCreateLink(direction).faults().setState(state, nowNanos);
    }

    ProxyLink getOrCreateLink(Direction direction) {
        return links.computeIfAbsent(direction, key -> newLink(key.toString()));
    }

    /**
     * Returns the route of a new connection. Connections from an external client or from the node itself have no
     * faults.
     */
    Route route(InetAddress from, NodeAddresses to) {
        NodeAddresses client = nodesByAddress.get(from);
        if (client == null || client.equals(to)) {
            return new Route(externalLink("?>" + to.name()), externalLink(to.name() + ">?"), to.bound(), null);
        }
        Direction forward = new Direction(client.name(), to.name());
        return new Route(getOrCreateLink(forward), getOrCreateLink(forward.reversed()), to.bound(), from);
    }

    private ProxyLink externalLink(String name) {
        return externalLinks.computeIfAbsent(name, this::newLink);
    }

    private ProxyLink newLink(String name) {
        return ProxyLink.create(name, seed ^ Chance.hashOf(name));
    }

    /** Returns one human-readable line per direction. */
    String describe() {
        String nodeLines = links.values().stream().map(ProxyLink::describe).collect(Collectors.joining("\n"));
        String externalLines =
                externalLinks.values().stream().map(ProxyLink::describe).collect(Collectors.joining("\n"));
        return nodeLines + (nodeLines.isEmpty() || externalLines.isEmpty() ? "" : "\n") + externalLines;
    }
}
