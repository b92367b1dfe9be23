package dev.muster.simulation;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.link.ActiveFaults;
import dev.muster.faults.link.Direction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Executes a fault plan on a virtual network. It tracks the active faults and applies their combined effect to the
 * links and nodes.
 */
public final class FaultPlanExecutor {
    /**
     * The kinds of faults that random plans contain. Do not change this set, because existing seeds would then produce
     * different plans.
     */
    public static final Set<FaultKind> RANDOM_FAULT_KINDS =
            Collections.unmodifiableSet(EnumSet.range(FaultKind.CRASH, FaultKind.JITTER));

    /** Callbacks to the simulation that owns the nodes. */
    @FunctionalInterface
    public interface NodeLifecycleHooks {
        /** Restarts a crashed node. The implementation must create a new state machine and start it in the network. */
        void restart(String name);

        /**
         * Lets the simulation update its own node state after a fault has started, for example to mark a node as
         * crashed. A crashed node has already terminated at this point.
         */
        default void updateNodeStateAfterFaultStart(Fault fault) {}

        /**
         * Lets the simulation update its own node state after a fault has ended. If the fault was the node's last
         * active crash, its restart has already been requested.
         */
        default void updateNodeStateAfterFaultEnd(Fault fault) {}
    }

    private final VirtualNetwork<?> network;
    private final NodeLifecycleHooks nodeLifecycleHooks;
    private final ActiveFaults activeFaults;
    private final long baselineJitterNanos;
    private final List<ScheduledFault> scheduledFaults = new ArrayList<>();
    private SortedSet<Direction> overriddenLinks = new TreeSet<>();

    /** A fault of the plan, with the state needed to undo it while it is active. */
    private static final class ScheduledFault {
        final Fault fault;

        ActiveFaults.@Nullable Handle handle;

        @Nullable
        NetworkCut cut;

        ScheduledFault(Fault fault) {
            this.fault = fault;
        }
    }

    private FaultPlanExecutor(VirtualNetwork<?> network, NodeLifecycleHooks nodeLifecycleHooks, List<Fault> faults) {
        this.network = network;
        this.nodeLifecycleHooks = nodeLifecycleHooks;
        this.activeFaults = new ActiveFaults(network.defaultLinkFaults());
        this.baselineJitterNanos = network.maxTimerJitterNanos();
        faults.forEach(fault -> scheduledFaults.add(new ScheduledFault(fault)));
    }

    /**
     * Checks that a virtual network can simulate every fault in the plan.
     *
     * @return the same plan
     * @throws IllegalArgumentException if a fault is not supported; the message names the fault and the reason
     */
    public static FaultPlan requireSupported(FaultPlan plan) {
        for (Fault fault : plan.faults()) {
            findMissingCapability(fault.effect().kind()).ifPresent(capability -> {
                throw new IllegalArgumentException(
                        "[" + fault + "]: this fault is not supported, because the simulation has no " + capability);
            });
        }
        return plan;
    }

    /** Returns the feature that this kind of fault needs and the virtual network lacks, if any. */
    private static Optional<String> findMissingCapability(FaultKind kind) {
        return switch (kind) {
            case RESET, DEAD_CONNECTION, PROXY_RESTART -> Optional.of("connections");
            case CLOCK -> Optional.of("wall clocks that jump");
            case DISK_FULL -> Optional.of("disks");
            case CRASH, RESTART, PAUSE, BLOCK, SLOW, JITTER -> Optional.empty();
            case CUT, PARTITION, BRIDGE, RING, PARTIAL -> Optional.empty();
            case LOSS, DUPLICATION, REPLAY, DELAY, BANDWIDTH, CORRUPTION, REORDERING -> Optional.empty();
        };
    }

    /**
     * Schedules the faults of {@code plan} in {@code network}, with times relative to now.
     *
     * <p>Until the last fault has ended, the plan controls the network's link faults and timer jitter. The current
     * values are the baseline, and later faults override earlier ones. Overlapping faults end independently, so a node
     * that is crashed by two faults restarts when the second one ends.
     *
     * @throws IllegalArgumentException if {@link #requireSupported} rejects the plan, in which case nothing is
     *     scheduled
     */
    public static void schedulePlan(FaultPlan plan, VirtualNetwork<?> network, NodeLifecycleHooks nodeLifecycleHooks) {
        new FaultPlanExecutor(
                        network, nodeLifecycleHooks, requireSupported(plan).faults())
                .scheduleFaults();
    }

    private void scheduleFaults() {
        long nowNanos = network.nowNanos();
        for (ScheduledFault scheduled : scheduledFaults) {
            network.scheduleAt(nowNanos + scheduled.fault.atNanos(), () -> startFault(scheduled));
            if (!scheduled.fault.isForever()) {
                network.scheduleAt(nowNanos + scheduled.fault.endNanos(), () -> endFault(scheduled));
            }
        }
    }

    private void startFault(ScheduledFault scheduled) {
        Effect effect = scheduled.fault.effect();
        if (!effect.kind().isInstant()) {
            scheduled.handle =
                    activeFaults.begin(effect, network.newRandomStream(effect + " at " + network.nowNanos()));
        }
        if (effect instanceof Effect.OnNode onNode) {
            startNodeFault(onNode);
        } else if (effect instanceof Effect.Cutting && scheduled.handle != null) {
            scheduled.cut = network.cut(scheduled.handle.cut());
        } else {
            applyLinkFaultsAndJitter();
        }
        nodeLifecycleHooks.updateNodeStateAfterFaultStart(scheduled.fault);
    }

    private void endFault(ScheduledFault scheduled) {
        if (scheduled.handle != null) {
            activeFaults.end(scheduled.handle);
        }
        if (scheduled.cut != null) {
            network.heal(scheduled.cut);
        } else if (scheduled.fault.effect() instanceof Effect.OnNode onNode) {
            endNodeFault(onNode);
        } else {
            applyLinkFaultsAndJitter();
        }
        nodeLifecycleHooks.updateNodeStateAfterFaultEnd(scheduled.fault);
    }

    private void startNodeFault(Effect.OnNode effect) {
        String name = effect.name();
        if (effect instanceof Effect.Crash) {
            network.crash(name);
        } else if (!network.isRunning(name)) {
            return;
        } else if (effect instanceof Effect.Restart) {
            network.crash(name);
            restart(name);
        } else if (effect instanceof Effect.Pause pause) {
            network.pause(name, pause.mode());
        } else if (effect instanceof Effect.Slow slow) {
            network.slowDown(name, slow.slowness());
        } else {
            throw new AssertionError("unhandled " + effect);
        }
    }

    private void endNodeFault(Effect.OnNode effect) {
        String name = effect.name();
        if (effect instanceof Effect.Crash && !activeFaults.isOn(FaultKind.CRASH, name)) {
            restart(name);
        } else if (effect instanceof Effect.Pause pause && !activeFaults.isOn(pause.kind(), name)) {
            network.resume(name, pause.mode());
        } else if (effect instanceof Effect.Slow) {
            network.restoreSpeed(name);
            reapplySlowness(name);
        }
    }

    /** Restarts a node, and slows the new process down if a slow-node fault is still active on its host. */
    private void restart(String name) {
        nodeLifecycleHooks.restart(name);
        reapplySlowness(name);
    }

    private void reapplySlowness(String name) {
        for (Effect effect : activeFaults.effects()) {
            if (effect instanceof Effect.Slow slow && slow.name().equals(name) && network.isRunning(name)) {
                network.slowDown(name, slow.slowness());
            }
        }
    }

    private void applyLinkFaultsAndJitter() {
        network.setFaults(activeFaults.faultsOfAll());
        network.setTimerJitter(currentJitterNanos());
        SortedSet<Direction> linksToReset = overriddenLinks;
        overriddenLinks = activeFaults.special();
        linksToReset.removeAll(overriddenLinks);
        linksToReset.forEach(direction -> network.clearFaults(direction.from(), direction.to()));
        overriddenLinks.forEach(direction -> network.setFaults(
                direction.from(), direction.to(), activeFaults.state(direction).faults()));
    }

    private long currentJitterNanos() {
        long jitter = baselineJitterNanos;
        for (Effect effect : activeFaults.effects()) {
            if (effect instanceof Effect.Jitter late) {
                jitter = late.mostNanos();
            }
        }
        return jitter;
    }
}
