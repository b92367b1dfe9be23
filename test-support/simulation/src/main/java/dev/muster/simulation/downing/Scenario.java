package dev.muster.simulation.downing;

import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * What an exploration covers: every order of so many disturbances of these kinds, at any time.
 *
 * @param nodes that are members at the beginning
 * @param strangers that may join
 * @param disturbances how many there may be
 * @param kinds of them
 * @param links which sets of open links the adversary chooses from
 * @param doubtRounds how long a silent node is taken for well
 * @param calmRounds how long the same nodes must have been doubted
 * @param off rules that are switched off
 */
public record Scenario(
        int nodes,
        int strangers,
        int disturbances,
        Set<Disturbance.Kind> kinds,
        Links links,
        int doubtRounds,
        int calmRounds,
        Set<Rule> off) {
    public static final long ROUND_NANOS = 100_000_000;

    /** Which sets of links may be open. */
    public enum Links {
        /** Each that has all links both ways or not at all. */
        BOTH_WAYS,
        /** Those, and each in which all but one direction of one link is open. */
        ONE_WAY,
        /** The partitions into two parts. */
        HALVES
    }

    /** Members that doubt each other at once when they are silent, and no strangers. */
    public static Scenario of(int nodes, int disturbances, Links links, Disturbance.Kind... kinds) {
        Set<Disturbance.Kind> all = EnumSet.noneOf(Disturbance.Kind.class);
        all.addAll(Set.of(kinds));
        return new Scenario(nodes, 0, disturbances, all, links, 0, 0, EnumSet.noneOf(Rule.class));
    }

    public DowningSettings settings() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofNanos(calmRounds * ROUND_NANOS),
                Duration.ofNanos(2 * ROUND_NANOS),
                Duration.ofNanos(ROUND_NANOS),
                Duration.ofHours(1));
    }

    /** The same with so many who may join. */
    public Scenario joinedBy(int others) {
        return new Scenario(nodes, others, disturbances, kinds, links, doubtRounds, calmRounds, off);
    }

    /** The same with members that take so many rounds to doubt each other, and as many to be sure of it. */
    public Scenario doubtingAfter(int rounds) {
        return new Scenario(nodes, strangers, disturbances, kinds, links, rounds, rounds, off);
    }

    Scenario without(Rule rule) {
        return new Scenario(nodes, strangers, disturbances, kinds, links, doubtRounds, calmRounds, EnumSet.of(rule));
    }

    /**
     * Something that the adversary of an exploration does between two rounds.
     *
     * @param kind what
     * @param what which links are open, or which run it happens to
     */
    public record Disturbance(Kind kind, int what) {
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
