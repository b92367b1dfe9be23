package dev.muster.simulation.formation;

import dev.muster.faults.Delay;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * The setup and the faults of one formation race, all derived from a seed.
 *
 * @param addresses the addresses of the hosts
 * @param settings the formation settings of every node
 * @param actualContacts the contact points that discovery returns when it works correctly
 * @param startTimesNanos the time at which each host first starts its node
 * @param crashes crashes at fixed times
 * @param triggeredCrashes crashes that are triggered by a protocol step
 * @param partitions the network partitions
 * @param linkFaults the loss, duplication and delay that apply to all messages until the chaos period ends
 * @param chaosNanos the end of the chaos period, when faults stop and discovery becomes correct
 * @param founderIsolation the fault that is injected when the first cluster is formed
 * @param faultPlan additional faults supplied by the caller
 * @param hasLongPartitions whether partitions can outlast votes; if so, no node restarts before the chaos period ends
 */
record FormationScenario(
        List<ContactPoint> addresses,
        FormationSettings settings,
        SortedSet<ContactPoint> actualContacts,
        List<Long> startTimesNanos,
        List<Crash> crashes,
        List<TriggeredCrash> triggeredCrashes,
        List<Partition> partitions,
        LinkFaults linkFaults,
        long chaosNanos,
        FounderIsolation founderIsolation,
        FaultPlan faultPlan,
        boolean hasLongPartitions) {
    static final long MILLIS = 1_000_000L;
    static final long SECONDS = 1_000_000_000L;
    private static final int SINGLE_SEED_SHARE = 5;
    private static final Duration CONFIRM_WITHIN = Duration.ofSeconds(5);

    /**
     * The steps of the cluster formation protocol after which the simulation can crash the node that performed them.
     */
    enum FormationStep {
        REQUEST_VOTE,
        VOTE,
        FORM,
        INVITE,
        JOIN,
        ADMIT,
        CONFIRM
    }

    /** A crash of the node with the given index at a fixed time, followed by a restart. */
    record Crash(int node, long atNanos, long downtimeNanos) {}

    /** A crash of the first node that performs {@code step}, shortly after it does so, followed by a restart. */
    record TriggeredCrash(FormationStep step, long delayNanos, long downtimeNanos) {}

    /**
     * A partition between the hosts with the given indexes and all others. A one-way partition blocks only the traffic
     * from those hosts to the others.
     */
    record Partition(List<Integer> side, boolean isOneWay, long atNanos, long durationNanos) {}

    /**
     * A fault that cuts off the node that forms the first cluster, at the moment it does so, and restarts some of the
     * other nodes. The restarted nodes lose the record of having voted for it while it is still waiting for them to
     * join.
     *
     * @param durationNanos how long the founding node is isolated; 0 disables this fault
     * @param restartFraction the probability with which each other node is restarted
     */
    record FounderIsolation(long durationNanos, double restartFraction) {
        static final FounderIsolation NONE = new FounderIsolation(0, 0);
    }

    /** Generates a scenario from the seed, drawing on all kinds of faults. */
    static FormationScenario random(long seed, int fixedNodes, long minChaosNanos) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 1);
        int nodes = fixedNodes > 0 ? fixedNodes : 2 + random.nextInt(8);
        List<ContactPoint> addresses = new ArrayList<>();
        for (int node = 0; node < nodes; node++) {
            addresses.add(new ContactPoint("10.0.0." + (10 + node), 7_000));
        }
        boolean isListed = random.nextBoolean();
        SortedSet<ContactPoint> actualContacts = isListed ? randomSubset(random, addresses) : new TreeSet<>(addresses);
        int majority = actualContacts.size() / 2 + 1;
        int initialNodes =
                random.nextInt(3) > 0 ? majority : majority + random.nextInt(actualContacts.size() - majority + 1);
        ContactSource source =
                isListed ? new ContactSource.Listed(actualContacts) : new ContactSource.Dns("nodes", 7_000);
        FormationSettings settings = new FormationSettings(
                source,
                initialNodes,
                Duration.ofSeconds(1),
                CONFIRM_WITHIN,
                Duration.ofSeconds(1),
                Duration.ofSeconds(1));
        boolean hasLongPartitions = random.nextInt(4) == 0;
        boolean isolatesFounder = !hasLongPartitions && random.nextInt(4) == 0;
        long chaosNanos = minChaosNanos + random.nextLong(15 * SECONDS);
        long spreadNanos = new long[] {1, SECONDS, 5 * SECONDS, 15 * SECONDS}[random.nextInt(4)];
        List<Long> starts = new ArrayList<>();
        addresses.forEach(address -> starts.add(random.nextLong(spreadNanos)));
        if (seed % SINGLE_SEED_SHARE == 0) {
            return withSingleSeed(random, addresses, starts, chaosNanos);
        }
        return new FormationScenario(
                addresses,
                settings,
                actualContacts,
                starts,
                hasLongPartitions ? List.of() : randomCrashes(random, nodes, chaosNanos),
                hasLongPartitions ? List.of() : randomTriggeredCrashes(random),
                isolatesFounder ? List.of() : randomPartitions(random, nodes, chaosNanos, hasLongPartitions),
                randomLinkFaults(random),
                chaosNanos,
                isolatesFounder
                        ? new FounderIsolation((3 + random.nextLong(8)) * SECONDS, random.nextDouble())
                        : FounderIsolation.NONE,
                FaultPlan.EMPTY,
                hasLongPartitions);
    }

    /**
     * Returns a scenario with the same nodes and start times, but with only the faults of the given plan. The discovery
     * of contact points still returns unreliable results until at least one second after the plan ends.
     */
    FormationScenario withFaultPlan(FaultPlan plan) {
        return new FormationScenario(
                addresses,
                settings,
                actualContacts,
                startTimesNanos,
                List.of(),
                List.of(),
                List.of(),
                LinkFaults.quiet(),
                Math.max(chaosNanos, plan.endNanos() + SECONDS),
                FounderIsolation.NONE,
                plan,
                false);
    }

    /**
     * Restarts the only seed, and other nodes, on a whole network. A seed that is cut off cannot tell a restart from a first
     * start, so the simulation of a cluster's lifecycle draws that case, and checks that one of the two clusters yields.
     */
    private static FormationScenario withSingleSeed(
            SplittableRandom random, List<ContactPoint> addresses, List<Long> starts, long chaosNanos) {
        int seedIndex = random.nextInt(addresses.size());
        ContactSource.Listed source = new ContactSource.Listed(new TreeSet<>(List.of(addresses.get(seedIndex))));
        List<Crash> crashes = randomCrashes(random, addresses.size(), chaosNanos);
        random.longs(2, chaosNanos / 2, chaosNanos)
                .forEach(atNanos -> crashes.add(new Crash(seedIndex, atNanos, randomDowntimeNanos(random))));
        return new FormationScenario(
                addresses,
                FormationSettings.local(source, 1),
                source.contacts(),
                starts,
                crashes,
                randomTriggeredCrashes(random),
                List.of(),
                LinkFaults.quiet(),
                chaosNanos,
                FounderIsolation.NONE,
                FaultPlan.EMPTY,
                false);
    }

    boolean hasSingleSeed() {
        return actualContacts.size() == 1;
    }

    private static SortedSet<ContactPoint> randomSubset(SplittableRandom random, List<ContactPoint> addresses) {
        List<ContactPoint> remaining = new ArrayList<>(addresses);
        int count = 1 + random.nextInt(addresses.size());
        SortedSet<ContactPoint> chosen = new TreeSet<>();
        while (chosen.size() < Math.max(2, count)) {
            chosen.add(remaining.remove(random.nextInt(remaining.size())));
        }
        return Collections.unmodifiableSortedSet(chosen);
    }

    private static List<Crash> randomCrashes(SplittableRandom random, int nodes, long chaosNanos) {
        List<Crash> crashes = new ArrayList<>();
        for (int remaining = random.nextInt(7); remaining > 0; remaining--) {
            crashes.add(new Crash(random.nextInt(nodes), random.nextLong(chaosNanos), randomDowntimeNanos(random)));
        }
        return crashes;
    }

    private static List<TriggeredCrash> randomTriggeredCrashes(SplittableRandom random) {
        List<TriggeredCrash> triggeredCrashes = new ArrayList<>();
        for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
            FormationStep step = FormationStep.values()[random.nextInt(FormationStep.values().length)];
            long delayNanos = random.nextBoolean() ? 0 : random.nextLong(1_500 * MILLIS);
            triggeredCrashes.add(new TriggeredCrash(step, delayNanos, randomDowntimeNanos(random)));
        }
        return triggeredCrashes;
    }

    private static long randomDowntimeNanos(SplittableRandom random) {
        return 100 * MILLIS + random.nextLong(random.nextBoolean() ? 400 * MILLIS : 5 * SECONDS);
    }

    /**
     * Generates random network partitions that are at least two seconds apart. Unless {@code isLong} is true, each
     * lasts under 2.5 s, which is half of the time allowed for confirming a new cluster. It then heals before a node
     * that started during it has run long enough for its vote to count unconditionally.
     */
    private static List<Partition> randomPartitions(
            SplittableRandom random, int nodes, long chaosNanos, boolean isLong) {
        List<Partition> partitions = new ArrayList<>();
        long atNanos = random.nextLong(5 * SECONDS);
        for (int remaining = random.nextInt(5); remaining > 0; remaining--) {
            long durationNanos = isLong ? random.nextLong(20 * SECONDS) : random.nextLong(2_500 * MILLIS);
            List<Integer> side = new ArrayList<>();
            for (int node = 0; node < nodes; node++) {
                if (random.nextBoolean()) {
                    side.add(node);
                }
            }
            if (atNanos + durationNanos < chaosNanos) {
                partitions.add(new Partition(side, random.nextInt(3) == 0, atNanos, durationNanos));
            }
            atNanos += durationNanos + 2 * SECONDS + random.nextLong(5 * SECONDS);
        }
        return partitions;
    }

    private static LinkFaults randomLinkFaults(SplittableRandom random) {
        LinkFaults quiet = LinkFaults.quiet();
        return switch (random.nextInt(3)) {
            case 0 -> quiet;
            case 1 ->
                quiet.withLoss(random.nextDouble() * 0.2)
                        .withDuplication(random.nextDouble() * 0.2)
                        .withDelay(Delay.between(100_000, 50 * MILLIS));
            default ->
                quiet.withLoss(random.nextDouble() * 0.1)
                        .withDuplication(0.1)
                        .withDelay(Delay.between(100_000, 200 * MILLIS).withTail(100 * MILLIS));
        };
    }
}
