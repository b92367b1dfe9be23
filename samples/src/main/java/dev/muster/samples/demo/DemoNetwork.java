package dev.muster.samples.demo;

import dev.muster.faults.Attachment;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.nftables.NftablesNetwork;
import dev.muster.faults.proxy.ProxyNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The network between the demo's nodes. It supports partitions if this machine allows it, and is plain loopback
 * otherwise. The web pages do not use this network, so they stay reachable during a partition. Thread safe.
 */
final class DemoNetwork implements AutoCloseable {
    private static final long PROXY_SEED = 1;

    private final @Nullable FaultyNetwork network;
    private final String unavailableReason;
    private final SortedSet<String> attached = new TreeSet<>();
    private final SortedSet<String> isolated = new TreeSet<>();

    private DemoNetwork(@Nullable FaultyNetwork network, String unavailableReason) {
        this.network = network;
        this.unavailableReason = unavailableReason;
    }

    /** The values of the {@code --network} option. */
    enum Mode {
        /** Uses nftables if it is available, and otherwise the proxy. */
        AUTO,
        NFTABLES,
        PROXY,
        /** Plain loopback, which cannot be partitioned. */
        NONE
    }

    /** Opens the requested network, or falls back to plain loopback if this machine does not support it. */
    static DemoNetwork open(Mode mode) {
        if (mode == Mode.NONE) {
            return plainLoopback("the demo was started with --network none");
        }
        List<String> reasons = new ArrayList<>();
        if (mode != Mode.PROXY) {
            Optional<DemoNetwork> nftables =
                    tryOpen("nftables", NftablesNetwork.unavailable(), NftablesNetwork::open, reasons);
            if (nftables.isPresent()) {
                return nftables.get();
            }
        }
        if (mode != Mode.NFTABLES) {
            Optional<DemoNetwork> proxy =
                    tryOpen("a proxy", ProxyNetwork.unavailable(), () -> ProxyNetwork.open(PROXY_SEED), reasons);
            if (proxy.isPresent()) {
                return proxy.get();
            }
        }
        return plainLoopback(String.join("; and ", reasons));
    }

    /** Returns a plain loopback network that reports the given reason when a partition is requested. */
    static DemoNetwork plainLoopback(String unavailableReason) {
        return new DemoNetwork(null, unavailableReason);
    }

    static DemoNetwork of(FaultyNetwork network) {
        return new DemoNetwork(network, "");
    }

    private interface NetworkFactory {
        FaultyNetwork open() throws IOException;
    }

    private static Optional<DemoNetwork> tryOpen(
            String name, Optional<String> unavailable, NetworkFactory factory, List<String> reasons) {
        if (unavailable.isPresent()) {
            reasons.add(name + " cannot be used, because " + unavailable.get());
            return Optional.empty();
        }
        try {
            return Optional.of(of(factory.open()));
        } catch (IOException e) {
            reasons.add(name + " cannot be used, because " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the reason why nodes cannot be partitioned on this machine, or empty if they can. */
    Optional<String> unavailableReason() {
        return network == null ? Optional.of(unavailableReason) : Optional.empty();
    }

    /** Returns the name of the partitioning mechanism, for display. */
    String modeName() {
        return network == null ? "nothing" : network.mode().name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the addresses of the named node, which stay the same across restarts, or empty on plain loopback. A node
     * that is first attached during a partition joins the near side.
     */
    synchronized Optional<Attachment> attach(String name) throws IOException {
        if (network == null) {
            return Optional.empty();
        }
        Attachment attachment = network.attach(name);
        if (attached.add(name)) {
            isolated.forEach(other -> setBothDirections(name, other, LinkState.CLEAR.cut()));
        }
        return Optional.of(attachment);
    }

    synchronized boolean isIsolated(String name) {
        return isolated.contains(name);
    }

    synchronized boolean isPartitioned() {
        return !isolated.isEmpty();
    }

    /**
     * Moves a node to the far side of the cut, where it reaches only the other nodes on that side.
     *
     * @throws IllegalStateException if partitions are unavailable or a link cannot be changed; in the latter case some
     *     links may already be cut, and {@link #heal} restores them
     */
    synchronized void isolate(String name) {
        if (network == null) {
            throw new IllegalStateException("Partitions are unavailable on this machine: " + unavailableReason);
        }
        // Record the node first, so that heal() also restores the links of a partition that fails halfway.
        isolated.add(name);
        for (String other : attached) {
            if (!other.equals(name)) {
                setBothDirections(name, other, isolated.contains(other) ? LinkState.CLEAR : LinkState.CLEAR.cut());
            }
        }
    }

    /**
     * Restores all links.
     *
     * @throws IllegalStateException if a link cannot be changed; the call can be retried
     */
    synchronized void heal() {
        for (String name : isolated) {
            for (String other : attached) {
                if (!other.equals(name)) {
                    setBothDirections(name, other, LinkState.CLEAR);
                }
            }
        }
        isolated.clear();
    }

    @Override
    public synchronized void close() {
        if (network != null) {
            network.close();
        }
    }

    private void setBothDirections(String first, String other, LinkState state) {
        if (network == null) {
            throw new AssertionError("Plain loopback must have no attached nodes, but has " + attached);
        }
        try {
            network.set(new Direction(first, other), state);
            network.set(new Direction(other, first), state);
        } catch (UncheckedIOException e) {
            Throwable cause = e.getCause();
            String reason = String.valueOf(cause == null ? e.getMessage() : cause.getMessage());
            throw new IllegalStateException(
                    "Failed to change the link between " + first + " and " + other + ": " + reason, e);
        }
    }
}
