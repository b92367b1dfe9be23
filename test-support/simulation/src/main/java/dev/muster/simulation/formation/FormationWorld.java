package dev.muster.simulation.formation;

import dev.muster.faults.Fault;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.rules.FormationRule;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.simulation.FaultPlanExecutor;
import dev.muster.simulation.NetworkCut;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs one simulation of nodes that start concurrently and must form a single cluster. It owns the hosts and the
 * virtual network, injects the faults of the scenario, and checks the invariants.
 */
final class FormationWorld {
    /** The delay between a node's crash and its removal from the member lists, which simulates downing. */
    static final long REMOVAL_DELAY_NANOS = 3 * FormationScenario.SECONDS;

    private final FormationScenario scenario;
    private final VirtualNetwork<FormationFrame> network;
    private final PlantedFaults plantedFaults;
    private final List<FormationHost> hosts = new ArrayList<>();
    private final TreeMap<ContactPoint, String> hostNames = new TreeMap<>();
    private final List<FormationScenario.TriggeredCrash> triggeredCrashes;
    private final TreeMap<NodeId, Long> stoppedAtNanos = new TreeMap<>();
    private final TreeSet<Long> formedClusterIds = new TreeSet<>();
    private int dissolutions;
    private int voteRequests;
    private long messagesDelivered;
    private @Nullable String violation;

    FormationWorld(long seed, FormationScenario scenario, Set<FormationRule> disabledRules) {
        this.scenario = scenario;
        this.network = new VirtualNetwork<>(seed);
        this.plantedFaults = new PlantedFaults(disabledRules);
        this.triggeredCrashes = new ArrayList<>(scenario.triggeredCrashes());
        for (int index = 0; index < scenario.addresses().size(); index++) {
            FormationHost host = new FormationHost(this, scenario.addresses().get(index), index);
            hosts.add(host);
            hostNames.put(scenario.addresses().get(index), host.name());
        }
        scheduleNodeStartsAndFaults();
    }

    private void scheduleNodeStartsAndFaults() {
        network.setFaults(scenario.linkFaults());
        FaultPlanExecutor.schedulePlan(scenario.faultPlan(), network, new FaultPlanHooks());
        for (int index = 0; index < hosts.size(); index++) {
            FormationHost host = hosts.get(index);
            network.scheduleAt(scenario.startTimesNanos().get(index), host::start);
        }
        for (FormationScenario.Crash crash : scenario.crashes()) {
            network.scheduleAt(
                    crash.atNanos(), () -> hosts.get(crash.node()).crashAndScheduleRestart(crash.downtimeNanos()));
        }
        for (FormationScenario.Partition partition : scenario.partitions()) {
            network.scheduleAt(partition.atNanos(), () -> {
                List<String> left = new ArrayList<>();
                List<String> right = new ArrayList<>();
                for (FormationHost host : hosts) {
                    (partition.side().contains(host.index()) ? left : right).add(host.name());
                }
                NetworkCut cut = partition.isOneWay() ? network.cut(left, right) : network.partition(left, right);
                network.scheduleAt(network.nowNanos() + partition.durationNanos(), () -> network.heal(cut));
            });
        }
        network.scheduleAt(scenario.chaosNanos(), () -> {
            network.setFaults(LinkFaults.quiet());
            triggeredCrashes.clear();
        });
    }

    /** Stops and restarts the simulated nodes when a fault plan crashes or restarts their hosts. */
    private final class FaultPlanHooks implements FaultPlanExecutor.NodeLifecycleHooks {
        @Override
        public void restart(String name) {
            stopCrashedNodes();
            for (FormationHost host : hosts) {
                if (host.name().equals(name)) {
                    host.cleanUpAfterInjectedCrash();
                    host.start();
                }
            }
        }

        @Override
        public void updateNodeStateAfterFaultStart(Fault fault) {
            stopCrashedNodes();
        }

        private void stopCrashedNodes() {
            for (FormationHost host : hosts) {
                if (!network.isRunning(host.name())) {
                    host.cleanUpAfterInjectedCrash();
                }
            }
        }
    }

    /**
     * Runs the simulation until all nodes are in one cluster, an invariant is violated, or {@code settleTimeoutNanos}
     * have passed since fault injection ended.
     */
    FormationRaceResult run(long seed, long settleTimeoutNanos) {
        network.runUntil(scenario.chaosNanos());
        long endNanos = scenario.chaosNanos() + settleTimeoutNanos;
        while (violation == null && !areAllNodesInOneCluster() && network.nowNanos() < endNanos) {
            network.runFor(250 * FormationScenario.MILLIS);
        }
        long settledNanos = network.nowNanos() - scenario.chaosNanos();
        if (violation == null && !areAllNodesInOneCluster()) {
            violation = "the nodes are not all in one cluster " + settleTimeoutNanos / FormationScenario.SECONDS
                    + " s after the faults ended: " + hosts;
        }
        if (violation == null) {
            network.runFor(3 * FormationScenario.SECONDS);
        }
        return new FormationRaceResult(
                seed,
                hosts.size(),
                scenario.settings().initialNodes(),
                violation,
                settledNanos,
                formedClusterIds.size(),
                dissolutions,
                voteRequests,
                messagesDelivered,
                network.traceHash());
    }

    private boolean areAllNodesInOneCluster() {
        if (network.nowNanos() < scenario.chaosNanos()) {
            return false;
        }
        TreeSet<Long> confirmed = new TreeSet<>();
        for (FormationHost host : hosts) {
            confirmed.add(host.confirmedClusterId());
        }
        return confirmed.size() == 1 && !confirmed.contains(0L);
    }

    /**
     * Records a violation if the running nodes belong to more than one cluster. Call it whenever a node has become a
     * member.
     */
    void checkSingleCluster() {
        TreeSet<Long> activeClusterIds = new TreeSet<>();
        hosts.forEach(host -> activeClusterIds.add(host.clusterId()));
        activeClusterIds.remove(0L);
        if (activeClusterIds.size() > 1 && violation == null) {
            violation = "two clusters are active at " + network.nowNanos() / FormationScenario.MILLIS + " ms: " + hosts;
        }
    }

    void recordViolation(String description) {
        if (violation == null) {
            violation = description + " at " + network.nowNanos() / FormationScenario.MILLIS + " ms: " + hosts;
        }
    }

    /**
     * Records that a node performed a step of the formation protocol, such as voting. If the scenario calls for a crash
     * after that step, schedules it.
     */
    void recordStepAndTriggerCrash(FormationHost host, FormationScenario.FormationStep step) {
        if (step == FormationScenario.FormationStep.REQUEST_VOTE) {
            voteRequests++;
        }
        for (FormationScenario.TriggeredCrash triggeredCrash : triggeredCrashes) {
            if (triggeredCrash.step() == step) {
                triggeredCrashes.remove(triggeredCrash);
                network.scheduleTimer(
                        host.name(),
                        1 + triggeredCrash.delayNanos(),
                        () -> host.crashAndScheduleRestart(triggeredCrash.downtimeNanos()));
                return;
            }
        }
    }

    void onClusterFormed(FormationHost founder, long clusterId) {
        formedClusterIds.add(clusterId);
        if (formedClusterIds.size() == 1
                && scenario.founderIsolation().durationNanos() > 0
                && isFaultInjectionActive()) {
            isolateFounderAndRestartRandomPeers(founder);
        }
    }

    private void isolateFounderAndRestartRandomPeers(FormationHost founder) {
        SplittableRandom random = network.newRandomStream("ambush");
        List<String> others = new ArrayList<>();
        for (FormationHost host : hosts) {
            if (host != founder) {
                others.add(host.name());
                if (random.nextDouble() < scenario.founderIsolation().restartFraction()) {
                    network.scheduleAt(
                            network.nowNanos() + 1, () -> host.crashAndScheduleRestart(300 * FormationScenario.MILLIS));
                }
            }
        }
        NetworkCut cut = network.partition(List.of(founder.name()), others);
        network.scheduleAt(network.nowNanos() + scenario.founderIsolation().durationNanos(), () -> network.heal(cut));
    }

    void countClusterAbandonment() {
        dissolutions++;
    }

    void countDelivery() {
        messagesDelivered++;
    }

    void recordNodeStopTime(NodeId node) {
        stoppedAtNanos.put(node, network.nowNanos());
    }

    /** Removes from {@code members} the stopped nodes that downing would have removed by now. */
    void removeStoppedNodes(Collection<NodeId> members) {
        members.removeIf(node -> {
            Long stopNanos = stoppedAtNanos.get(node);
            return stopNanos != null && network.nowNanos() - stopNanos >= REMOVAL_DELAY_NANOS;
        });
    }

    /**
     * Returns the random delay before a node that abandoned its cluster is restarted. In scenarios with long network
     * partitions, the restart is postponed until fault injection has ended.
     */
    long restartDelayNanos(SplittableRandom random) {
        long delayNanos = 500 * FormationScenario.MILLIS + random.nextLong(2 * FormationScenario.SECONDS);
        boolean mustWait = scenario.hasLongPartitions() && network.nowNanos() < scenario.chaosNanos();
        return mustWait ? scenario.chaosNanos() - network.nowNanos() + delayNanos : delayNanos;
    }

    boolean isFaultInjectionActive() {
        return network.nowNanos() < scenario.chaosNanos();
    }

    /** Returns the name of the host at the given address, or empty if there is none. */
    Optional<String> hostNameAt(ContactPoint contact) {
        return Optional.ofNullable(hostNames.get(contact));
    }

    FormationScenario scenario() {
        return scenario;
    }

    VirtualNetwork<FormationFrame> network() {
        return network;
    }

    PlantedFaults plantedFaults() {
        return plantedFaults;
    }
}
