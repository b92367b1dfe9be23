package dev.muster.testkit;

import dev.muster.faults.ActiveFaults;
import dev.muster.faults.Direction;
import dev.muster.faults.Effect;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.FaultyNetwork;
import dev.muster.testkit.network.DeclaredFaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/** The faults that are on in one cluster, of its links and its nodes. Thread safe. */
final class ClusterFaults {
    private final DeclaredFaults declared;
    private final @Nullable FaultyNetwork network;
    private final Supplier<List<String>> nodeNames;
    private final TestRecorder recorder;
    private final SplittableRandom random;
    private final ActiveFaults active = new ActiveFaults();
    private final List<FaultInForce> activeHandles = new ArrayList<>();
    private Runnable nodeFaultListener = () -> {};

    /**
     * None at first.
     *
     * @param nodeNames those of all nodes that have a place in the network
     */
    ClusterFaults(
            DeclaredFaults declared,
            @Nullable FaultyNetwork network,
            Supplier<List<String>> nodeNames,
            TestRecorder recorder,
            long seed) {
        this.declared = declared;
        this.network = network;
        this.nodeNames = nodeNames;
        this.recorder = recorder;
        this.random = new SplittableRandom(seed);
    }

    /** Who carries out faults of nodes: called after each begin and end of one. Call it before the first. */
    void setNodeFaultListener(Runnable listener) {
        nodeFaultListener = listener;
    }

    List<String> nodeNames() {
        return nodeNames.get();
    }

    /** Begins a fault that lasts; one on links is in force when this returns. */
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

    /** Breaks connections, now. */
    synchronized void reset(Effect.Reset effect) {
        requireUsable(effect);
        recorder.recordAction(effect.toString());
        if (network != null) {
            for (Direction pair : effect.pairs(nodeNames())) {
                reset(network, pair);
            }
        }
    }

    private static void reset(FaultyNetwork network, Direction pair) {
        try {
            network.reset(pair.from(), pair.to());
        } catch (UnsupportedOperationException unsupported) {
            throw new TestAbortedException(unsupported.getMessage(), unsupported); // it shows only when it is tried
        }
    }

    /** Sets on the network what has changed; call it when nodes have come, too. */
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
     * Makes sure that all of the plan can be done.
     *
     * @throws IllegalArgumentException if it names a node that does not exist
     * @throws IllegalStateException if it holds a kind of fault that is not declared
     */
    void requireUsable(FaultPlan plan) {
        plan.requireNames(nodeNames());
        plan.faults().forEach(fault -> declared.requireDeclared(fault.effect().kind()));
    }

    /** Those that are on, in the order in which they began. */
    synchronized List<FaultInForce> activeHandles() {
        return List.copyOf(activeHandles);
    }

    /** What {@code query} finds in the faults that are on. */
    synchronized <T> T queryActiveFaults(java.util.function.Function<ActiveFaults, T> query) {
        return query.apply(active);
    }

    /** For messages. */
    synchronized String describe() {
        return active.effects().isEmpty() ? "no active faults" : "active faults: " + active.effects();
    }
}
