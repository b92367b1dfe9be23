package dev.muster.simulation.downing;

import static dev.muster.simulation.downing.DowningWorld.MILLISECOND;

import dev.muster.faults.Delay;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.PauseMode;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.NetworkCut;
import dev.muster.simulation.VirtualNetwork;
import dev.muster.simulation.downing.ArteryModel.OutboundStream;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a broken connection is only a short interruption. Three to five nodes run the production formation, SWIM
 * and downing with a store, on top of {@link ArteryModel}. Their protocols keep the control connections busy, and a
 * steady load the message connections. Each fault method injects one fault, checks what is promised for it, and waits
 * until the cluster serves and every connection delivers again.
 */
final class ConnectionFaultsRun {
    static final String[] COVERAGE_EVENTS = {
        "reset",
        "dead-control",
        "dead-message",
        "proxy-restart",
        "outage",
        "slow",
        "lossy",
        "pause",
        "partition",
        "replaced",
        "removed"
    };

    private static final long SECOND = 1_000 * MILLISECOND;
    private static final long STEP_NANOS = SECOND / 4;
    private static final int FAULTS = 2;
    private static final int DEGRADED_LEASES = 5;
    /** The time from the death of a connection to its replacement. */
    private static final int MAX_LEASES_UNTIL_REPLACED = 2;
    /** Each of the two connections gets 3 s more if it has just been replaced, and they are replaced in turn. */
    private static final long PATIENCE_NANOS = 6_000_000_000L;
    /** The time from the end of a fault until the cluster serves, if no node has to start. */
    private static final int MAX_LEASES_UNTIL_RECOVERED = 2;

    final CoverageCounters coverage = CoverageCounters.of(COVERAGE_EVENTS);
    private final TimingProfile profile;
    private final SplittableRandom random;
    private final DowningWorld world;
    private final VirtualNetwork<SimulatedFrame> network;
    private final ArteryModel artery;
    private final ExitChecker exitChecker;
    private final int size;
    private final long leaseNanos;
    private final List<String> faultLog = new ArrayList<>();
    private final List<TcpConnectionModel> killedConnections = new ArrayList<>();

    /** The members when the current fault began. All must keep running, except for {@link #removableNode}. */
    private List<SimulatedDowningNode> members = List.of();

    private @Nullable SimulatedDowningNode removableNode;
    private Predicate<OutboundStream> mayBeReplaced = stream -> true;
    private boolean areLeasesRequired;
    private long pausedNodes;

    ConnectionFaultsRun(long seed, TimingProfile profile, Set<ArteryModel.Rule> disabledRules) {
        this(seed, profile, disabledRules, 3);
    }

    ConnectionFaultsRun(long seed, TimingProfile profile, Set<ArteryModel.Rule> disabledRules, int minSize) {
        this.profile = profile;
        this.random = new SplittableRandom(seed).split();
        this.size = random.nextInt(minSize, minSize + 3);
        this.leaseNanos = profile.downing.lease().toNanos();
        DowningRunPlan plan = new DowningRunPlan(
                size,
                0,
                profile.downing,
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                false,
                AddressFaults.NONE,
                new FaultPlan(List.of()),
                SECOND);
        SortedSet<ContactPoint> dnsAnswer = new TreeSet<>();
        FormationSetup formation = new FormationSetup(
                profile.formation(new ContactSource.Dns("cluster.test", 1), size / 2 + 1), Set.of(), dnsAnswer, true);
        this.world = new DowningWorld(seed, plan, Set.of(), profile::createDetector, formation);
        this.network = world.network;
        this.artery = new ArteryModel(world, disabledRules, this::onReplaced);
        this.exitChecker = new ExitChecker(world);
        world.exitChecker = exitChecker;
        world.recordStore.setOutage(0, 0);
        world.recordStore.makeReliable();
        world.runningNodes()
                .forEach(node ->
                        dnsAnswer.add(world.nodeTable.nodeId(node.nodeIndex).contactPoint()));
        network.setTransport(artery);
        network.setFaults(LinkFaults.quiet().withDelay(profile.delay));
        network.setCheckAfterEachEvent(this::checkMembers);
        faultLog.add("seed " + seed + ", " + profile + ", " + size + " nodes");
    }

    /** Forms the cluster and injects the faults. Returns the violation followed by the faults, if there was one. */
    Optional<String> run(Consumer<ConnectionFaultsRun> faults) {
        return world.runAndCatchViolation(() -> {
                    sendLoad(random.nextLong(leaseNanos / 60, leaseNanos / 12));
                    awaitRecovery();
                    faults.accept(this);
                })
                .map(violation -> violation + "\n" + String.join("\n", faultLog));
    }

    private void sendLoad(long intervalNanos) {
        world.runningNodes().stream()
                .filter(node -> !network.isPaused(node.name))
                .forEach(artery::sendLoad);
        network.scheduleAt(network.nowNanos() + intervalNanos, () -> sendLoad(intervalNanos));
    }

    // ---- faults

    void injectRandomFaults() {
        for (int count = 0; count < FAULTS; count++) {
            switch (random.nextInt(8)) {
                case 0, 1 -> breakConnections();
                case 2 -> restartProxy(random.nextLong(2 * leaseNanos / 3));
                case 3 ->
                    cutAllLinks(random.nextLong(profile.downing.giveUpAfter().toNanos()));
                case 4 -> delayPackets(random.nextLong(leaseNanos / 5));
                case 5 -> losePackets(random.nextDouble(0.02));
                case 6 -> pauseNode(random.nextLong(3 * leaseNanos));
                default -> partition(random.nextLong(5 * leaseNanos));
            }
        }
    }

    /** Resets and kills connections at short intervals: one, those between two nodes, or those of one node. */
    void breakConnections() {
        for (int count = random.nextInt(1, 4); count > 0; count--) {
            List<OutboundStream> streams = artery.streams();
            OutboundStream chosen = streams.get(random.nextInt(streams.size()));
            int scope = random.nextInt(4);
            List<OutboundStream> victims = streams.stream()
                    .filter(stream -> scope < 2
                            ? stream == chosen
                            : touches(stream, chosen.from) && (scope == 2 || touches(stream, chosen.to)))
                    .toList();
            if (random.nextBoolean()) {
                log("reset", victims);
                reset(victims);
            } else {
                victims.forEach(this::kill);
            }
            runFor(random.nextLong(leaseNanos / 2));
        }
        while (killedConnections.stream().anyMatch(connection -> !connection.isClosed())) {
            runFor(STEP_NANOS);
        }
        awaitRecovery();
    }

    void killAllConnectionsOfOneNodeTwice() {
        SimulatedDowningNode node = randomNode();
        List<OutboundStream> own = artery.streams().stream()
                .filter(stream -> touches(stream, node))
                .toList();
        own.forEach(OutboundStream::kill);
        runFor(9 * SECOND);
        own.forEach(OutboundStream::kill);
        runFor(20 * SECOND);
    }

    private void kill(OutboundStream stream) {
        stream.kill().ifPresent(connection -> {
            log(stream.isControl ? "dead-control" : "dead-message", stream);
            killedConnections.add(connection);
            network.scheduleAt(network.nowNanos() + MAX_LEASES_UNTIL_REPLACED * leaseNanos + PATIENCE_NANOS, () -> {
                if (!connection.isClosed()) {
                    throw new DowningViolationException(stream + " is dead and has not been replaced");
                }
            });
        });
    }

    /** Also closes the connections on which the nodes watch for each other's exit. */
    private void reset(List<OutboundStream> streams) {
        for (OutboundStream stream : streams) {
            stream.reset();
            if (stream.isControl) {
                network.scheduleTimer(stream.from.name, 0, () -> stream.from.onConnectionClosed(stream.to.nodeIndex));
            }
        }
    }

    /** A restart of up to half a lease must cost no lease. */
    void restartProxy(long durationNanos) {
        SimulatedDowningNode node = randomNode();
        log("proxy-restart", node.name + " for " + durationNanos / 1e9 + " s");
        areLeasesRequired = durationNanos <= leaseNanos / 2;
        world.refusingProxies = BitMasks.of(world.nodeTable.addressOf(node.nodeIndex));
        reset(artery.streams().stream().filter(stream -> touches(stream, node)).toList());
        runFor(durationNanos);
        world.refusingProxies = 0;
        awaitRecovery();
    }

    /** Drops all packets between the nodes, which still reach the store. */
    void cutAllLinks(long durationNanos) {
        log("outage", "for " + durationNanos / 1e9 + " s");
        healAfter(durationNanos, network.cut(network.runningNodes(), network.runningNodes()));
    }

    /** Cuts off one node, which may be removed. The others may later receive what TCP has held back. */
    void partition(long durationNanos) {
        SimulatedDowningNode node = randomNode();
        log("partition", node.name + " for " + durationNanos / 1e9 + " s");
        removableNode = node;
        healAfter(durationNanos, network.partition(List.of(node.name), network.runningNodes()));
    }

    private void healAfter(long durationNanos, NetworkCut cut) {
        runFor(durationNanos);
        network.heal(cut);
        awaitRecovery();
    }

    void delayPackets(long delayNanos) {
        log("slow", "packets take " + delayNanos / 1e9 + " s");
        degradeNetwork(network.defaultLinkFaults().withDelay(Delay.between(delayNanos * 9 / 10, delayNanos)));
    }

    void losePackets(double probability) {
        log("lossy", "loss of " + probability);
        degradeNetwork(network.defaultLinkFaults().withLoss(probability));
    }

    private void degradeNetwork(LinkFaults faults) {
        LinkFaults normal = network.defaultLinkFaults();
        mayBeReplaced = stream -> false;
        network.setFaults(faults);
        runFor(DEGRADED_LEASES * leaseNanos);
        network.setFaults(normal);
        awaitRecovery();
    }

    /** The peers cannot tell a paused node from a dead control connection to it, so they may replace those. */
    void pauseNode(long durationNanos) {
        SimulatedDowningNode node = randomNode();
        log("pause", node.name + " for " + durationNanos / 1e9 + " s");
        removableNode = node;
        mayBeReplaced = stream -> stream.isControl && stream.to == node;
        pausedNodes = BitMasks.of(node.nodeIndex);
        network.pause(node.name, PauseMode.STOP);
        runFor(durationNanos);
        network.resume(node.name);
        pausedNodes = 0;
        awaitRecovery();
    }

    private SimulatedDowningNode randomNode() {
        return members.get(random.nextInt(size));
    }

    private static boolean touches(OutboundStream stream, SimulatedDowningNode node) {
        return stream.from == node || stream.to == node;
    }

    private void log(String fault, Object details) {
        coverage.increment(fault);
        faultLog.add(network.nowNanos() / 1e9 + " s: " + fault + ": " + details);
    }

    // ---- checks

    /** Waits until the cluster has been healthy for two leases, and then resets the checks for the next fault. */
    private void awaitRecovery() {
        long startNanos = network.nowNanos();
        long limitNanos = members.isEmpty() || removableNode != null
                ? StabilityRun.MAX_RECOVERY.toNanos()
                : MAX_LEASES_UNTIL_RECOVERED * leaseNanos;
        long unhealthyNanos = startNanos;
        while (network.nowNanos() - unhealthyNanos < 2 * leaseNanos) {
            runFor(STEP_NANOS);
            if (!isHealthy(startNanos)) {
                unhealthyNanos = network.nowNanos();
            }
            if (unhealthyNanos - startNanos > limitNanos) {
                throw new DowningViolationException("the cluster has not recovered in time" + world.runningNodes());
            }
        }
        if (!world.runningNodes().containsAll(members)) {
            coverage.increment("removed");
        }
        members = world.runningNodes();
        removableNode = null;
        mayBeReplaced = stream -> true;
        areLeasesRequired = false;
        runFor(random.nextLong(leaseNanos));
    }

    private boolean isHealthy(long sinceNanos) {
        return world.runningNodes().size() == size
                && world.isRecovered()
                && world.recordStore.record().voters().size() == size
                && artery.streams().stream().allMatch(stream -> stream.lastDeliveredSendNanos >= sinceNanos);
    }

    private void runFor(long durationNanos) {
        for (long leftNanos = durationNanos; leftNanos > 0; leftNanos -= STEP_NANOS) {
            long stepNanos = Math.min(leftNanos, STEP_NANOS);
            exitChecker.observe(pausedNodes, stepNanos);
            network.runFor(stepNanos);
        }
    }

    private void checkMembers() {
        for (SimulatedDowningNode node : members) {
            if (node != removableNode && (node.isTerminated() || world.checker.isFencedOrRemoved(node.nodeIndex))) {
                throw new DowningViolationException("node " + node.nodeIndex + " has stopped, because "
                        + (node.isTerminated() ? "it gave up" : "the others downed it") + world.runningNodes());
            }
            if (areLeasesRequired && !node.hasLease()) {
                throw new DowningViolationException("node " + node.nodeIndex + " has lost its lease");
            }
        }
    }

    private void onReplaced(OutboundStream stream) {
        coverage.increment("replaced");
        if (!mayBeReplaced.test(stream)) {
            throw new DowningViolationException(stream + " was replaced although it was healthy");
        }
    }
}
