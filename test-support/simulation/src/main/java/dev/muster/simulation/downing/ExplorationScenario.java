package dev.muster.simulation.downing;

import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.lease.DowningRule;
import dev.muster.membership.lease.DowningSettings;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * What an exploration covers: every order of so many disturbances of these kinds, at any time.
 *
 * @param nodes that are members at the beginning
 * @param joiners that may join
 * @param maxDisturbances how many there may be
 * @param kinds of them
 * @param linkMode which sets of open links the adversary chooses from
 * @param detectionRounds how long a silent node is taken for well
 * @param stableRounds how long the same nodes must have been doubted
 * @param disabledRules rules that are switched off
 */
public record ExplorationScenario(
        int nodes,
        int joiners,
        int maxDisturbances,
        Set<Disturbance.Kind> kinds,
        LinkMode linkMode,
        int detectionRounds,
        int stableRounds,
        Set<DowningRule> disabledRules) {
    public static final long ROUND_NANOS = 100_000_000;

    /** Which sets of links may be open. */
    public enum LinkMode {
        /** Each that has all links both ways or not at all. */
        BOTH_WAYS,
        /** Those, and each in which all but one direction of one link is open. */
        ONE_WAY,
        /** The partitions into two parts. */
        HALVES
    }

    /** Members that doubt each other at once when they are silent, and no strangers. */
    public static ExplorationScenario of(int nodes, int maxDisturbances, LinkMode linkMode, Disturbance.Kind... kinds) {
        Set<Disturbance.Kind> all = EnumSet.noneOf(Disturbance.Kind.class);
        all.addAll(Set.of(kinds));
        return new ExplorationScenario(
                nodes, 0, maxDisturbances, all, linkMode, 0, 0, EnumSet.noneOf(DowningRule.class));
    }

    public DowningSettings settings() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofNanos(stableRounds * ROUND_NANOS),
                Duration.ofNanos(2 * ROUND_NANOS),
                Duration.ofNanos(ROUND_NANOS),
                Duration.ofHours(1));
    }

    /** The same with so many who may join. */
    public ExplorationScenario withJoiners(int count) {
        return new ExplorationScenario(
                nodes, count, maxDisturbances, kinds, linkMode, detectionRounds, stableRounds, disabledRules);
    }

    /** The same with members that take so many rounds to doubt each other, and as many to be sure of it. */
    public ExplorationScenario withDetectionDelay(int rounds) {
        return new ExplorationScenario(nodes, joiners, maxDisturbances, kinds, linkMode, rounds, rounds, disabledRules);
    }

    ExplorationScenario withoutRule(DowningRule rule) {
        return new ExplorationScenario(
                nodes, joiners, maxDisturbances, kinds, linkMode, detectionRounds, stableRounds, EnumSet.of(rule));
    }

    /**
     * Something that the adversary of an exploration does between two rounds.
     *
     * @param kind what
     * @param target which links are open, or which run it happens to
     */
    public record Disturbance(Kind kind, int target) {
        public enum Kind {
            /** These links are open from now on, and no others. */
            LINKS,
            /** What is said on a link arrives late: when this happens to the link again; and twice. */
            DELAY,
            /** A process stands still, or goes on. */
            PAUSE,
            /** A process ends without a word. */
            CRASH,
            /** A member wishes to leave. */
            LEAVE,
            /** A run joins through the first member that takes it. */
            JOIN
        }
    }
}
