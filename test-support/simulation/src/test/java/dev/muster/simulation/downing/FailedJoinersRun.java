package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.PauseMode;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Simulates many nodes that join a cluster and crash before they are up. Every initial member must remain a member. */
final class FailedJoinersRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long ROUND_NANOS = 20 * SECOND;
    private static final int ROUNDS = 4;
    private static final DowningSettings SETTINGS = new DowningSettings(
            new KeepMajority(""),
            Duration.ofSeconds(1),
            Duration.ofSeconds(3),
            Duration.ofMillis(300),
            Duration.ofSeconds(5));

    private final int initialMembers;
    private final DowningWorld world;
    private int failedJoiners;

    private FailedJoinersRun(long seed, Set<DowningRule> disabledRules) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 13);
        this.initialMembers = random.nextInt(2, 6);
        int newcomers = initialMembers + random.nextInt(5);
        DowningRunPlan plan = new DowningRunPlan(
                initialMembers + newcomers,
                newcomers,
                SETTINGS,
                0.01,
                2 * SECOND,
                SECOND,
                List.of(),
                false,
                AddressFaults.NONE,
                randomStalls(random),
                ROUNDS * ROUND_NANOS);
        this.world = new DowningWorld(seed, plan, disabledRules);
        for (int address = initialMembers; address < initialMembers + newcomers; address++) {
            int newcomer = address;
            for (int round = 1; round < ROUNDS; round++) {
                long startNanos = round * ROUND_NANOS;
                world.network.scheduleAt(startNanos, () -> world.startNodeIfAddressFree(newcomer));
                world.network.scheduleAt(
                        startNanos + random.nextLong(SECOND / 2, SECOND), () -> crashUnlessUp(newcomer));
            }
        }
    }

    /**
     * Pauses one member while the nodes join, which prevents convergence, so that no joiner becomes up in that time.
     */
    private FaultPlan randomStalls(SplittableRandom random) {
        List<Fault> stalls = new ArrayList<>();
        for (int round = 1; round < ROUNDS; round++) {
            String name = NodeTable.hostName(random.nextInt(initialMembers));
            stalls.add(new Fault(round * ROUND_NANOS, new Effect.Pause(name, PauseMode.STOP), SECOND));
        }
        return new FaultPlan(stalls);
    }

    private void crashUnlessUp(int newcomer) {
        world.findNodeAt(newcomer)
                .filter(node -> world.runningNodes().stream()
                        .noneMatch(other ->
                                BitMasks.contains(other.daemon.gossip().memberMaskIn(Phase.UP), node.nodeIndex)))
                .ifPresent(node -> {
                    failedJoiners += node.daemon.isMember() ? 1 : 0;
                    world.crash(node);
                });
    }

    /** Runs one seed and returns the violation, if there was one. */
    static Optional<String> run(long seed, Set<DowningRule> disabledRules) {
        FailedJoinersRun run = new FailedJoinersRun(seed, disabledRules);
        return run.world.runAndCatchViolation(run::execute);
    }

    private void execute() {
        world.runFaultPeriod();
        world.runUntilRecovered();
        for (int address = 0; address < initialMembers; address++) {
            int first = address;
            if (world.findNodeAt(address)
                    .filter(node -> node.nodeIndex == first)
                    .isEmpty()) {
                throw new DowningViolationException("node " + first + " was removed together with " + failedJoiners
                        + " failed joiners" + world.runningNodes());
            }
        }
    }
}
