package dev.muster.faults.proxy;

import dev.muster.faults.Chance;
import dev.muster.faults.Direction;
import dev.muster.faults.LinkState;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Who is who, and what holds between whom. Not thread safe: the thread of the proxy owns it. */
final class ProxyRoutingTable {
    /**
     * A node's addresses.
     *
     * @param name of the node
     * @param advertised where others know it, and the proxy listens
     * @param bound where it listens itself
     */
    record NodeAddresses(String name, InetSocketAddress advertised, InetSocketAddress bound) {}

    /**
     * Where a connection leads.
     *
     * @param forward the direction of what its opener sends
     * @param reverse the direction of the answers
     * @param target where the node listens that the opener wants
     * @param source from where the proxy connects to it, so that the node sees who it is; null where the opener is no node
     */
    record Route(
            ProxyLink forward,
            ProxyLink reverse,
            InetSocketAddress target,
            @Nullable InetAddress source) {
        /** Whether what asks for a connection would not arrive; the answer without content passes a cut of its direction alone. */
        boolean isCut() {
            return forward.faults().isCut();
        }
    }

    private final long seed;
    private final Map<InetAddress, NodeAddresses> nodesByAddress = new HashMap<>();
    private final SortedMap<Direction, ProxyLink> links = new TreeMap<>();
    /** Of those that are no nodes, by the node to which they connect; nothing is ever set for them. */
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

    /** Of a connection from {@code from} to {@code to}; from a stranger, or from the node itself, it passes without faults. */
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

    /** A line for each direction, for a person. */
    String describe() {
        String nodeLines = links.values().stream().map(ProxyLink::describe).collect(Collectors.joining("\n"));
        String externalLines =
                externalLinks.values().stream().map(ProxyLink::describe).collect(Collectors.joining("\n"));
        return nodeLines + (nodeLines.isEmpty() || externalLines.isEmpty() ? "" : "\n") + externalLines;
    }
}
