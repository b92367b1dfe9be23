package dev.muster.testkit;

import dev.muster.faults.ConnectionType;
import dev.muster.faults.Effect;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.link.ActiveFaults;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.testkit.network.DeclaredFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/** Tracks the active network and node faults of one cluster, and applies the network faults. Thread safe. */
final class ClusterFaults {
    private final DeclaredFaults declared;
    private final @Nullable FaultyNetwork network;
    private final Supplier<List<String>> nodeNames;
    private final ConnectionSelector connections;
    private final TestRecorder recorder;
    private final SplittableRandom random;
    private final ActiveFaults active = new ActiveFaults();
    private final List<FaultInForce> activeHandles = new ArrayList<>();
    private Runnable nodeFaultListener = () -> {};

    /** Finds the connections of one type. It may call a node, so it runs without the lock. */
    @FunctionalInterface
    interface ConnectionSelector {
        /** Returns a test for the source ports of the matching connections that were opened in the direction. */
        IntPredicate sourcePorts(Direction direction, ConnectionType type);
    }

    /**
     * Creates a tracker without active faults.
     *
     * @param nodeNames supplies the names of all nodes attached to the network
     */
    ClusterFaults(
            DeclaredFaults declared,
            @Nullable FaultyNetwork network,
            Supplier<List<String>> nodeNames,
            ConnectionSelector connections,
            TestRecorder recorder,
            long seed) {
        this.declared = declared;
        this.network = network;
        this.nodeNames = nodeNames;
        this.connections = connections;
        this.recorder = recorder;
        this.random = new SplittableRandom(seed);
    }

    /**
     * Sets the listener that applies node faults; it runs whenever one begins or ends. Call this before starting any
     * fault.
     */
    void setNodeFaultListener(Runnable listener) {
        nodeFaultListener = listener;
    }

    List<String> nodeNames() {
        return nodeNames.get();
    }

    /** Starts a lasting fault. A network fault is in effect when this method returns. */
    FaultInForce begin(Effect effect) {
        FaultInForce startedFault;
        synchronized (this) {
            requireUsable(effect);
            recorder.recordAction("begin " + effect);
            ActiveFaults.Handle handle = active.begin(effect, random);
            startedFault = new FaultInForce(effect, () -> end(handle));
            activeHandles.add(startedFault);
            try {
                applyToNetwork();
                if (effect instanceof Effect.ProxyRestart restart) {
                    resetConnectionsOf(restart.name());
                }
            } catch (RuntimeException failure) {
                startedFault.heal();
                throw failure;
            }
        }
        notifyIfNodeFault(effect);
        return startedFault;
    }

    private void end(ActiveFaults.Handle handle) {
        synchronized (this) {
            recorder.recordAction("end " + handle.effect());
            active.end(handle);
            activeHandles.removeIf(fault -> !fault.isInForce());
            applyToNetwork();
        }
        notifyIfNodeFault(handle.effect());
    }

    /** Resets the TCP connections on the affected links. */
    synchronized void reset(Effect.Reset effect) {
        requireUsable(effect);
        recorder.recordAction(effect.toString());
        if (network != null) {
            for (Direction pair : effect.pairs(nodeNames())) {
                reset(network, pair);
            }
        }
    }

    private void resetConnectionsOf(String name) {
        if (network != null) {
            for (String other : nodeNames()) {
                if (!other.equals(name)) {
                    reset(network, new Direction(name, other));
                }
            }
        }
    }

    /** Silences the selected connections for good, and returns their number. */
    int silence(Effect.DeadConnection effect) {
        requireUsable(effect);
        int count = 0;
        if (network != null) {
            for (Direction direction : effect.directions(nodeNames())) {
                count += network.silenceConnections(direction, connections.sourcePorts(direction, effect.type()));
            }
        }
        recorder.recordAction(effect + ", connections silenced: " + count);
        return count;
    }

    private static void reset(FaultyNetwork network, Direction pair) {
        try {
            network.reset(pair.from(), pair.to());
        } catch (UnsupportedOperationException unsupported) {
            // Missing kernel support is only detected by trying.
            throw new TestAbortedException(unsupported.getMessage(), unsupported);
        }
    }

    /** Applies changed link states to the network. This must also be called after nodes are added. */
    synchronized void applyToNetwork() {
        if (network != null) {
            active.changes(nodeNames()).forEach(network::set);
        }
    }

    private void notifyIfNodeFault(Effect effect) {
        if (!DeclaredFaults.isNetworkFault(effect.kind())) {
            nodeFaultListener.run();
        }
    }

    private void requireUsable(Effect effect) {
        declared.requireDeclared(effect.kind());
        requireKnownNodes(effect.names(), effect);
    }

    private void requireKnownNodes(Collection<String> mentioned, Effect effect) {
        List<String> known = nodeNames();
        for (String name : mentioned) {
            if (!known.contains(name)) {
                throw new IllegalArgumentException(
                        "Fault [" + effect + "] refers to unknown node [" + name + "]; the nodes are " + known);
            }
        }
    }

    /**
     * Checks that every fault in the plan can be executed.
     *
     * @throws IllegalArgumentException if the plan names an unknown node
     * @throws IllegalStateException if the plan contains an undeclared kind of fault
     */
    void requireUsable(FaultPlan plan) {
        plan.requireNames(nodeNames());
        plan.faults().forEach(fault -> declared.requireDeclared(fault.effect().kind()));
    }

    /** Returns the active faults in the order in which they began. */
    synchronized List<FaultInForce> activeHandles() {
        return List.copyOf(activeHandles);
    }

    /** Applies {@code query} to the active faults while holding the lock. */
    synchronized <T> T queryActiveFaults(java.util.function.Function<ActiveFaults, T> query) {
        return query.apply(active);
    }

    synchronized String describe() {
        return active.effects().isEmpty() ? "no active faults" : "active faults: " + active.effects();
    }
}
