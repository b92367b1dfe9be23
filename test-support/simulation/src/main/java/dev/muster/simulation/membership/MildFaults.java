package dev.muster.simulation.membership;

import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Links;
import dev.muster.faults.PauseMode;
import dev.muster.simulation.FaultPlanExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Defines and generates the faults under which no healthy node may be declared unreachable. They are up to 10% message
 * loss, delays short enough for an indirect probe to finish, duplicates, late replays, one cut link or direction at a
 * time, and nodes that crash, restart or pause. During a cut, at least one healthy node must remain besides its two
 * ends.
 */
final class MildFaults {
    static final double MAX_LOSS = 0.1;
    /**
     * The longest message delay that SWIM must tolerate without false positives. The four hops of an indirect probe
     * must fit between the direct probe's timeout and the end of the protocol period.
     */
    static final long MAX_DELAY_NANOS = 100 * SwimCluster.MILLISECOND;

    private static final long MAX_JITTER_NANOS = 50 * SwimCluster.MILLISECOND;
    private static final int MAX_FAULTS_PER_KIND = 3;
    /**
     * The time after a pause during which the node may still be declared unreachable because of the probes it missed.
     */
    static final long RECOVERY_NANOS = 30 * SwimCluster.SECOND;

    private MildFaults() {}

    /**
     * Returns whether SWIM must tolerate all faults of the plan, individually and in combination, without declaring a
     * healthy node unreachable in a cluster of the given size.
     */
    static boolean mustCauseNoFalsePositives(FaultPlan plan, int nodeCount) {
        List<Fault> faults = plan.faults();
        return faults.stream().allMatch(MildFaults::isToleratedWithoutFalsePositives)
                && IntStream.range(0, faults.size())
                        .filter(index -> isSingleLinkCut(faults.get(index)))
                        .allMatch(index -> cutLeavesIndirectProbePath(index, faults, nodeCount));
    }

    private static boolean isToleratedWithoutFalsePositives(Fault fault) {
        Effect effect = fault.effect();
        return switch (effect.kind()) {
            case CRASH, RESTART, PAUSE, BLOCK, DUPLICATION, REPLAY -> true;
            case LOSS -> effect instanceof Effect.Unreliable loss && loss.probability() <= MAX_LOSS;
            case DELAY ->
                effect instanceof Effect.Delayed delayed
                        && delayed.delay().mostNanos() <= MAX_DELAY_NANOS
                        && delayed.delay().tailMeanNanos() == 0;
            case JITTER -> effect instanceof Effect.Jitter jitter && jitter.mostNanos() <= MAX_JITTER_NANOS;
            case CUT, PARTITION -> isSingleLinkCut(fault);
            case SLOW, BRIDGE, RING, PARTIAL, BANDWIDTH, CORRUPTION, REORDERING, RESET, CLOCK, DISK_FULL -> false;
            case DEAD_CONNECTION, PROXY_RESTART -> false;
        };
    }

    private static boolean isSingleLinkCut(Fault fault) {
        return (fault.effect() instanceof Effect.OneWay oneWay
                        && oneWay.links().from().size() == 1
                        && oneWay.links().to().size() == 1)
                || (fault.effect() instanceof Effect.Partition partition
                        && partition.left().size() == 1
                        && partition.right().size() == 1);
    }

    /**
     * Returns whether the cut at {@code index} overlaps no other cut and leaves at least three healthy nodes: its two
     * ends and a helper for indirect probes.
     */
    private static boolean cutLeavesIndirectProbePath(int index, List<Fault> faults, int nodeCount) {
        Fault cut = faults.get(index);
        int faultyNodes = 0;
        for (int at = 0; at < faults.size(); at++) {
            Fault other = faults.get(at);
            boolean overlaps = at != index
                    && other.atNanos() - RECOVERY_NANOS < cut.endNanos()
                    && cut.atNanos() - RECOVERY_NANOS < other.endNanos();
            if (overlaps && isSingleLinkCut(other)) {
                return false;
            }
            if (overlaps && other.effect() instanceof Effect.OnNode) {
                faultyNodes++;
            }
        }
        return nodeCount - faultyNodes >= 3;
    }

    /**
     * Generates a random plan of faults that SWIM must tolerate without declaring a healthy node unreachable. A fault
     * is skipped if it would exceed that limit in combination with the others.
     */
    static FaultPlan randomPlan(long seed, List<String> names, long durationNanos) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Fault> faults = new ArrayList<>();
        double density = random.nextDouble();
        for (FaultKind kind : FaultPlanExecutor.RANDOM_FAULT_KINDS) {
            for (int count = 0; count < MAX_FAULTS_PER_KIND; count++) {
                if (random.nextDouble() < 0.6 * density) {
                    List<Fault> extended = new ArrayList<>(faults);
                    extended.add(randomFault(random, kind, names, durationNanos));
                    if (mustCauseNoFalsePositives(new FaultPlan(extended), names.size())) {
                        faults = extended;
                    }
                }
            }
        }
        faults.sort((first, other) -> Long.compare(first.atNanos(), other.atNanos()));
        return new FaultPlan(faults);
    }

    private static Fault randomFault(SplittableRandom random, FaultKind kind, List<String> names, long durationNanos) {
        long faultNanos = truncateToMillis(random.nextLong(durationNanos / 100, durationNanos / 2));
        long at = truncateToMillis(random.nextLong(durationNanos - faultNanos));
        String first = names.get(random.nextInt(names.size()));
        int shift = 1 + random.nextInt(names.size() - 1);
        String other = names.get((names.indexOf(first) + shift) % names.size());
        Links links = random.nextBoolean() ? Links.ALL : Links.of(first, other);
        double probability = random.nextInt(1, 11) / 100.0;
        Effect effect = switch (kind) {
            case CRASH -> new Effect.Crash(first);
            case RESTART -> new Effect.Restart(first);
            case PAUSE, SLOW -> new Effect.Pause(first, PauseMode.STOP);
            case BLOCK, BANDWIDTH -> new Effect.Pause(first, PauseMode.BLOCK);
            case CUT, RING -> new Effect.OneWay(Links.of(first, other));
            case PARTITION, BRIDGE, PARTIAL -> new Effect.Partition(List.of(first), List.of(other));
            case LOSS -> new Effect.Unreliable(kind, probability, links);
            case DUPLICATION, REPLAY -> new Effect.Unreliable(kind, 3 * probability, links);
            case DELAY ->
                new Effect.Delayed(
                        Delay.between(
                                SwimCluster.MILLISECOND, truncateToMillis(random.nextLong(2_000_000, MAX_DELAY_NANOS))),
                        links);
            case JITTER -> new Effect.Jitter(truncateToMillis(random.nextLong(MAX_JITTER_NANOS)));
            case CORRUPTION, REORDERING, RESET, CLOCK, DISK_FULL, DEAD_CONNECTION, PROXY_RESTART ->
                throw new AssertionError(kind + " is not used in random plans");
        };
        return new Fault(at, effect, kind == FaultKind.RESTART ? 0 : faultNanos);
    }

    private static long truncateToMillis(long nanos) {
        return nanos - nanos % SwimCluster.MILLISECOND;
    }
}
