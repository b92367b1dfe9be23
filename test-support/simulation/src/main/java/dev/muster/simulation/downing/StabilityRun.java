package dev.muster.simulation.downing;

import dev.muster.faults.Delay;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.PauseMode;
import dev.muster.faults.Slowness;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import dev.muster.simulation.NetworkCut;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Checks that a healthy cluster never stops itself. The nodes run the production formation, SWIM and downing with a
 * store and the {@code lan} profile, from their first start. Each seed combines slow messages, starved nodes, pauses of
 * all nodes, a stranger at a reused address, one-way cuts, crash loops, scaling and store outages.
 *
 * <p>Besides the safety checks of every run, {@link ExitChecker} must find a cause for each node that stops, and the
 * cluster must serve again within {@link #MAX_RECOVERY} after the faults. In some seeds a link then breaks for good,
 * which may cost only one removal, or one node stays too slow for a lease, and must be removed and stay outside.
 */
public final class StabilityRun {
    /** The time from the end of the faults until all nodes are members with a lease, and serve every shard. */
    public static final Duration MAX_RECOVERY = Duration.ofSeconds(90);

    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long STEP_NANOS = SECOND / 4;
    private static final long CHAOS_NANOS = 90 * SECOND;
    private static final int ADDRESSES = 6;
    private static final int MAX_SIZE = 5;

    private final SplittableRandom random;
    private final DowningWorld world;
    private final SimulatedPlatform platform;
    private final ExitChecker exitChecker;
    private final int initialNodes;
    private final List<String> faultLog = new ArrayList<>();
    private long starvedNodes;
    private boolean areAllPaused;
    private boolean hasServedAsCluster;
    private long faultEndNanos;
    private long recoveryNanos;

    /**
     * The result of one run.
     *
     * @param recovery the time from the end of the faults until the cluster served
     * @param violation the violation followed by the faults, or empty if the run passed
     */
    public record Result(Duration recovery, Optional<String> violation) {}

    private StabilityRun(long seed, Set<FormationRule> disabledFormationRules, Set<DowningRule> disabledRules) {
        this.random = new SplittableRandom(seed).split();
        int size = random.nextInt(2, MAX_SIZE + 1);
        boolean usesDns = random.nextBoolean();
        this.initialNodes = usesDns ? size / 2 + 1 : 1;
        DowningSettings settings = DowningSettings.lan();
        DowningRunPlan plan = new DowningRunPlan(
                ADDRESSES,
                ADDRESSES - size,
                settings,
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                random.nextBoolean(),
                new AddressFaults(
                        AddressFaults.NONE.portStatusAcrossCuts(),
                        random.nextBoolean() ? AddressFaults.ExitProof.LOCKS_PER_HOST : AddressFaults.ExitProof.NONE,
                        false,
                        AddressFaults.NO_CLONE),
                new FaultPlan(List.of()),
                CHAOS_NANOS);
        SortedSet<ContactPoint> dnsAnswer = new TreeSet<>();
        FormationSetup formation = new FormationSetup(
                FormationSettings.lan(
                        usesDns ? new ContactSource.Dns("cluster.test", 1) : new ContactSource.Store(), initialNodes),
                disabledFormationRules,
                dnsAnswer,
                true);
        this.world = new DowningWorld(seed, plan, disabledRules, SwimDetector::new, formation);
        this.platform = new SimulatedPlatform(world, dnsAnswer);
        this.exitChecker = new ExitChecker(world);
        world.exitChecker = exitChecker;
        faultLog.add(size + " nodes, initial-nodes " + initialNodes);
    }

    /** Runs one seed with the given rules disabled. */
    public static Result run(long seed, Set<FormationRule> disabledFormationRules, Set<DowningRule> disabledRules) {
        StabilityRun run = new StabilityRun(seed, disabledFormationRules, disabledRules);
        Optional<String> violation = run.world.runAndCatchViolation(run::execute);
        return new Result(
                Duration.ofNanos(run.recoveryNanos),
                violation.map(text -> text + "\n" + String.join("\n", run.faultLog)));
    }

    private void execute() {
        List<Runnable> faults = List.of(
                this::slowAllMessages,
                this::starveNodes,
                this::pauseAllNodes,
                this::reuseAddress,
                this::cutOneWay,
                this::crashRepeatedly,
                this::scale,
                this::loseStore);
        world.recordStore.setOutage(0, 0);
        faults.stream().filter(fault -> random.nextBoolean()).forEach(Runnable::run);
        runFor(faultEndNanos + SECOND);
        world.recordStore.makeReliable();
        int size = Math.max(platform.size(), smallestSizeThatCanStart());
        while (!world.isRecovered() || world.runningNodes().size() != size) {
            if (recoveryNanos > MAX_RECOVERY.toNanos()) {
                throw new DowningViolationException("the cluster does not serve again with " + size + " nodes; "
                        + world.recordStore + world.runningNodes());
            }
            platform.scaleTo(size);
            runFor(STEP_NANOS);
            recoveryNanos += STEP_NANOS;
        }
        int ending = size > 2 ? random.nextInt(8) : -1;
        if (ending == 0) {
            breakLinkForGood();
        } else if (ending == 1) {
            slowOneNodeForGood();
        }
    }

    /** A first cluster needs its initial nodes, one that has crashed half of its members, and any other one node. */
    private int smallestSizeThatCanStart() {
        ClusterRecord record = world.recordStore.record();
        return hasServedAsCluster
                ? Math.max(1, Math.min(initialNodes, (record.voters().size() + 1) / 2))
                : initialNodes;
    }

    private void runFor(long durationNanos) {
        for (long elapsedNanos = 0; elapsedNanos < durationNanos; elapsedNanos += STEP_NANOS) {
            world.network.runFor(STEP_NANOS);
            exitChecker.observe(starvedNodes, areAllPaused ? 0 : STEP_NANOS);
            hasServedAsCluster |= world.recordStore.record().voters().size() > 1;
        }
    }

    private void breakLinkForGood() {
        List<SimulatedDowningNode> running = new ArrayList<>(world.runningNodes());
        String from = running.remove(random.nextInt(running.size())).name;
        String to = running.get(random.nextInt(running.size())).name;
        faultLog.add(world.network.nowNanos() / 1e9 + " s: lasting cut between " + from + " and " + to);
        world.network.cut(from, to);
        if (random.nextBoolean()) {
            world.network.cut(to, from);
        }
        runFor(45 * SECOND);
        int removalCount = exitChecker.removalCount();
        runFor(40 * SECOND);
        if (exitChecker.removalCount() > removalCount) {
            throw new DowningViolationException("one broken link has caused a second removal" + world.runningNodes());
        }
    }

    private void slowOneNodeForGood() {
        List<SimulatedDowningNode> running = world.runningNodes();
        SimulatedDowningNode slow = running.get(random.nextInt(running.size()));
        faultLog.add(world.network.nowNanos() / 1e9 + " s: lasting delay to " + slow.name);
        LinkFaults delayed = world.network.defaultLinkFaults().withDelay(Delay.between(3_200_000_000L, 3_200_300_000L));
        running.forEach(other -> world.network.setFaults(other.name, slow.name, delayed));
        starvedNodes = BitMasks.of(slow.nodeIndex);
        for (long waitedNanos = 0; !world.checker.isFencedOrRemoved(slow.nodeIndex); waitedNanos += SECOND) {
            if (waitedNanos > 50 * SECOND) {
                throw new DowningViolationException("a slow node keeps its shards" + world.runningNodes());
            }
            runFor(SECOND);
        }
        runFor(40 * SECOND);
        if (world.runningNodes().stream()
                .anyMatch(node ->
                        node.name.equals(slow.name) && node.nodeIndex != slow.nodeIndex && node.daemon.isMember())) {
            throw new DowningViolationException("a node has joined over a slow link" + world.runningNodes());
        }
    }

    // ---- faults

    private void slowAllMessages() {
        long delayNanos = random.nextLong(SECOND / 2, 5 * SECOND / 2);
        LinkFaults normal = world.network.defaultLinkFaults();
        during(
                "all messages take " + delayNanos / 1e9 + " s",
                60,
                () -> world.network.setFaults(normal.withDelay(Delay.between(delayNanos, delayNanos + 300_000))),
                () -> world.network.setFaults(normal));
    }

    private void starveNodes() {
        long addresses = random.nextBoolean() ? -1 : random.nextLong(1 << ADDRESSES);
        during(
                "starve the addresses " + formatAddresses(addresses),
                60,
                () -> world.runningNodes().stream()
                        .filter(node -> BitMasks.contains(addresses, world.nodeTable.addressOf(node.nodeIndex)))
                        .forEach(node -> {
                            starvedNodes |= BitMasks.of(node.nodeIndex);
                            world.network.slowDown(node.name, Slowness.starved());
                        }),
                () -> {
                    starvedNodes = 0;
                    world.runningNodes().forEach(node -> world.network.restoreSpeed(node.name));
                });
    }

    /** The nodes resume within a second of each other. */
    private void pauseAllNodes() {
        during(
                "pause all nodes",
                70,
                () -> {
                    areAllPaused = true;
                    platform.setPaused(true);
                    world.runningNodes().forEach(node -> world.network.pause(node.name, PauseMode.STOP));
                },
                () -> {
                    areAllPaused = false;
                    world.runningNodes()
                            .forEach(node -> world.network.scheduleAt(
                                    world.network.nowNanos() + random.nextLong(SECOND),
                                    () -> world.network.resume(node.name)));
                    platform.setPaused(false);
                });
    }

    private void reuseAddress() {
        List<SimulatedStranger.Kind> kinds = List.of(SimulatedStranger.Kind.values());
        SimulatedStranger.Kind kind = kinds.get(random.nextInt(kinds.size()));
        at(random.nextLong(CHAOS_NANOS), "a stranger takes an address: " + kind, () -> platform.reuseAddress(kind));
    }

    private void cutOneWay() {
        List<String> from = new ArrayList<>();
        List<String> to = new ArrayList<>();
        for (int address = 0; address < ADDRESSES; address++) {
            int side = random.nextInt(3);
            if (side < 2) {
                (side == 0 ? from : to).add(NodeTable.hostName(address));
            }
        }
        List<NetworkCut> cuts = new ArrayList<>();
        during(
                "cut " + from + " to " + to,
                50,
                () -> cuts.add(world.network.cut(from, to)),
                () -> cuts.forEach(world.network::heal));
    }

    private void crashRepeatedly() {
        int address = random.nextInt(ADDRESSES);
        long atNanos = random.nextLong(CHAOS_NANOS);
        for (int count = 0; count < 4 && atNanos < CHAOS_NANOS; count++) {
            at(
                    atNanos,
                    "crash " + NodeTable.hostName(address),
                    () -> world.findNodeAt(address).ifPresent(world::terminateAndRestart));
            atNanos += random.nextLong(2 * SECOND, 12 * SECOND);
        }
    }

    private void scale() {
        for (int count = random.nextInt(1, 4); count > 0; count--) {
            int size = random.nextInt(MAX_SIZE + 1);
            at(random.nextLong(CHAOS_NANOS), "scale to " + size, () -> platform.scaleTo(size));
        }
    }

    private void loseStore() {
        long addresses = random.nextBoolean() ? -1 : random.nextLong(1 << ADDRESSES);
        during(
                "no store for the addresses " + formatAddresses(addresses),
                60,
                () -> world.recordStore.setOutage(0, Long.MAX_VALUE, addresses),
                () -> world.recordStore.setOutage(0, 0));
    }

    private static String formatAddresses(long addresses) {
        return IntStream.range(0, ADDRESSES)
                .filter(address -> BitMasks.contains(addresses, address))
                .mapToObj(NodeTable::hostName)
                .toList()
                .toString();
    }

    private void during(String fault, int maxSeconds, Runnable start, Runnable end) {
        long durationNanos = random.nextLong(2 * SECOND, maxSeconds * SECOND);
        // Some faults begin while the first cluster forms.
        long startNanos = random.nextInt(4) == 0
                ? random.nextLong(3 * SECOND, 4 * SECOND)
                : random.nextLong(CHAOS_NANOS - SECOND - durationNanos);
        at(startNanos, fault, start);
        at(startNanos + durationNanos, "end: " + fault, end);
    }

    private void at(long atNanos, String fault, Runnable action) {
        faultEndNanos = Math.max(faultEndNanos, atNanos);
        world.network.scheduleAt(atNanos, () -> {
            faultLog.add(atNanos / 1e9 + " s: " + fault);
            action.run();
        });
    }
}
