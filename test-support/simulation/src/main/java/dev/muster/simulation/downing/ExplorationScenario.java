package dev.muster.simulation.downing;

import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.rules.DowningRule;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * Defines the scope of an exploration, which tries every ordering and timing of a limited number of disturbances.
 *
 * @param nodes the number of initial members
 * @param joiners the number of additional nodes that may join
 * @param maxDisturbances the maximum number of disturbances in one schedule
 * @param kinds the kinds of disturbances to try
 * @param linkMode the network topologies to try
 * @param detectionRounds the number of rounds for which a silent node still counts as reachable
 * @param stableRounds the stable period in rounds, for which the set of unreachable nodes must not change before
 *     downing
 * @param disabledRules the disabled downing rules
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

    /** Selects which combinations of open and cut network links the model checker tries. */
    public enum LinkMode {
        /** Every topology in which each link is either open or cut in both directions. */
        BOTH_WAYS,
        /**
         * Every combination of links that are open or cut in both directions, plus every network in which only one
         * direction of a single link is cut.
         */
        ONE_WAY,
        /** Every way to split the nodes into two groups that cannot reach each other. */
        HALVES
    }

    /**
     * Creates a model-checking scenario in which no further nodes join, and a member that stops responding is marked
     * unreachable immediately.
     */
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

    /** Returns a copy in which the given number of additional nodes may join. */
    public ExplorationScenario withJoiners(int count) {
        return new ExplorationScenario(
                nodes, count, maxDisturbances, kinds, linkMode, detectionRounds, stableRounds, disabledRules);
    }

    /**
     * Returns a copy in which it takes the given number of simulation rounds to detect a failed node, and as many again
     * without reachability changes before nodes are downed.
     */
    public ExplorationScenario withDetectionDelay(int rounds) {
        return new ExplorationScenario(nodes, joiners, maxDisturbances, kinds, linkMode, rounds, rounds, disabledRules);
    }

    ExplorationScenario withoutRule(DowningRule rule) {
        return new ExplorationScenario(
                nodes, joiners, maxDisturbances, kinds, linkMode, detectionRounds, stableRounds, EnumSet.of(rule));
    }

    /**
     * A fault or membership change that an exploration injects between two rounds.
     *
     * @param kind the kind of disturbance
     * @param target the bit mask of open links for {@code LINKS}, the link number for {@code DELAY}, and otherwise the
     *     index of the affected node
     */
    public record Disturbance(Kind kind, int target) {
        public enum Kind {
            /** Changes which network links are open and which are cut, which creates or heals a partition. */
            LINKS,
            /**
             * Starts buffering the messages on one link instead of delivering them. If the link is already being
             * delayed, ends the delay and delivers each buffered message twice.
             */
            DELAY,
            /** Pauses or resumes a process. */
            PAUSE,
            /** Terminates a process without notifying its peers. */
            CRASH,
            /** Makes a member leave gracefully. */
            LEAVE,
            /** Makes a node join through the first member that accepts it. */
            JOIN
        }
    }
}
