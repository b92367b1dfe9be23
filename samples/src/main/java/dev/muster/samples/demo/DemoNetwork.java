package dev.muster.samples.demo;

import dev.muster.faults.Attachment;
import dev.muster.faults.Direction;
import dev.muster.faults.FaultyNetwork;
import dev.muster.faults.LinkState;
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
 * The network between the demo's nodes: one that can be partitioned, where this machine has such, else plain loopback.
 * Pages are not on it, so that they stay reachable. Thread safe.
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

    /** Which network is wanted. */
    enum Mode {
        /** The first of the others that this machine can do. */
        AUTO,
        NFTABLES,
        PROXY,
        /** Plain loopback. */
        NONE
    }

    /** The best network of those wanted; plain loopback where the machine has none. */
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

    /** Plain loopback. */
    static DemoNetwork plainLoopback(String unavailableReason) {
        return new DemoNetwork(null, unavailableReason);
    }

    /** This one. */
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

    /** Why nodes cannot be partitioned here, as a clause; empty if they can. */
    Optional<String> unavailableReason() {
        return network == null ? Optional.of(unavailableReason) : Optional.empty();
    }

    /** By what it works, for a person. */
    String modeName() {
        return network == null ? "nothing" : network.mode().name().toLowerCase(Locale.ROOT);
    }

    /** A place for a node, the same one for a name; empty on plain loopback. A new one is on the side of the many. */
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

    /** Whether somebody is cut off. */
    synchronized boolean isPartitioned() {
        return !isolated.isEmpty();
    }

    /**
     * Cuts one node off from all the others, both ways.
     *
     * @throws IllegalStateException if that cannot be done here; the message says why. If the machine fails half-way, some
     *     are cut; {@link #heal} heals them
     */
    synchronized void isolate(String name) {
        if (network == null) {
            throw new IllegalStateException("Partitions are unavailable on this machine: " + unavailableReason);
        }
        // Before it is: if the machine fails half-way, what has been cut is healed.
        isolated.add(name);
        for (String other : attached) {
            if (!other.equals(name)) {
                setBothDirections(name, other, LinkState.CLEAR.cut());
            }
        }
    }

    /**
     * Lets everything pass again.
     *
     * @throws IllegalStateException if the machine fails; the message says why, and what is not healed may be tried again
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
