package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares Muster's strategies with their Pekko equivalents. Every difference must have one of the reasons in
 * {@link Departure} (ADR 10).
 */
@Tag("extended")
class PekkoStrategyComparisonTest {
    private static final int ALL_UP_TO = 3;
    private static final int SAMPLES = 4_000;
    private static final List<Phase> PHASES = List.of(Phase.values());
    private static final Set<Phase> UNCERTAIN = EnumSet.of(Phase.JOINING, Phase.WEAKLY_UP, Phase.LEAVING);

    /** The reasons why Muster's verdict may differ from Pekko's. */
    private enum Departure {
        /** A downed member is counted until it is removed. */
        DOWN_COUNTS,
        /** The tie-breaker considers all counted members, including joining ones. */
        TIE_BY_ALL,
        /** The local side counts only members that are certainly up; the other side counts all that may be up. */
        WORST_CASE,
        /** The only member that is up survives a split from joining members. */
        FOUNDER_STAYS
    }

    @Test
    void keep_majority_differs_from_pekko_only_for_downed_members_ties_and_the_founder() {
        assertThat(departures(new KeepMajority("")))
                .containsOnlyKeys(Departure.DOWN_COUNTS, Departure.TIE_BY_ALL, Departure.FOUNDER_STAYS);
    }

    @Test
    void static_quorum_differs_from_pekko_only_for_downed_and_leaving_members() {
        assertThat(departures(new StaticQuorum(2, ""))).containsOnlyKeys(Departure.DOWN_COUNTS, Departure.WORST_CASE);
    }

    @Test
    void keep_oldest_differs_from_pekko_only_for_downed_leaving_and_joining_members() {
        assertThat(departures(new KeepOldest(KeepOldest.IfAlone.DOWN, "")))
                .containsOnlyKeys(Departure.DOWN_COUNTS, Departure.WORST_CASE);
        assertThat(departures(new KeepOldest(KeepOldest.IfAlone.KEEP, "")))
                .containsOnlyKeys(Departure.DOWN_COUNTS, Departure.WORST_CASE);
    }

    @Test
    void down_all_matches_pekko() {
        assertThat(departures(new DownAll())).isEmpty();
    }

    /** Each side has its own view of the membership, and the two views are one Pekko leader action apart. */
    @ParameterizedTest(name = "{0}: {1}  and  {2}")
    @CsvSource({
        "keep-majority, '{C, D} | {A+, B+}',     '{A, B} | {C, D}'",
        "keep-majority, '{A} | {Bx, C}',         '{B, C} | {A}'",
        "static-quorum, '{A, B-} | {C, D+}',     '{C, D} | {A, B!}'",
        "keep-oldest,   '{A, B-, C+} | {D, E}',  '{D, E} | {A, B!}'"
    })
    void pekko_can_keep_both_sides_in_the_cases_where_muster_is_stricter(String name, String one, String other) {
        Strategy strategy =
                List.of(new KeepMajority(""), new StaticQuorum(2, ""), new KeepOldest(KeepOldest.IfAlone.DOWN, ""))
                        .stream()
                        .filter(known -> known.name().equals(name))
                        .findFirst()
                        .orElseThrow();
        Split first = PartitionSketch.of(one).seenByFirst();
        Split second = PartitionSketch.of(other).seenByFirst();

        assertThat(PekkoStrategyAdapter.decide(strategy, first)).isEqualTo(Verdict.DOWN_UNREACHABLE);
        assertThat(PekkoStrategyAdapter.decide(strategy, second)).isEqualTo(Verdict.DOWN_UNREACHABLE);
        assertThat(strategy.decide(first)).isEqualTo(Verdict.DOWN_ALL);
        assertThat(strategy.decide(second)).isEqualTo(Verdict.DOWN_UNREACHABLE);
    }

    /**
     * Counts the differing verdicts by reason, over all splits of up to three members and a sample of those with four
     * or five.
     */
    private static Map<Departure, Integer> departures(Strategy strategy) {
        Map<Departure, Integer> counts = new EnumMap<>(Departure.class);
        Consumer<Split> compare = split -> {
            Verdict ours = strategy.decide(split);
            Verdict pekkos = PekkoStrategyAdapter.decide(strategy, split);
            if (ours != pekkos) {
                counts.merge(departure(strategy, split, ours, pekkos), 1, Integer::sum);
            }
        };
        for (int members = 2; members <= ALL_UP_TO; members++) {
            for (int phases = 0; phases < Math.pow(PHASES.size(), members); phases++) {
                for (int side = 1; side < (1 << members) - 1; side++) {
                    split(members, phases, side, 1).ifOpen(compare);
                }
            }
        }
        RandomGenerator random = new SplittableRandom(1);
        for (int sample = 0; sample < SAMPLES; sample++) {
            int members = ALL_UP_TO + 1 + random.nextInt(2);
            int phases = random.nextInt((int) Math.pow(PHASES.size(), members));
            int side = 1 + random.nextInt((1 << members) - 2);
            split(members, phases, side, random.nextInt(members)).ifOpen(compare);
        }
        return counts;
    }

    private static Departure departure(Strategy strategy, Split split, Verdict ours, Verdict pekkos) {
        String row = strategy + " " + split + ": ours " + ours + ", Pekko's " + pekkos;
        if (ours == Verdict.DOWN_UNREACHABLE) {
            assertThat(split.census().founder()).as(row).isPresent();
            return Departure.FOUNDER_STAYS;
        }
        assertThat(ours).as(row).isEqualTo(Verdict.DOWN_ALL);
        assertThat(pekkos).as(row).isEqualTo(Verdict.DOWN_UNREACHABLE);
        Split withoutDown = with(split, voter -> voter.phase() == Phase.DOWN ? voter.in(Phase.EXITING) : voter);
        if (strategy.decide(withoutDown) == pekkos) {
            return Departure.DOWN_COUNTS;
        }
        if (strategy instanceof KeepMajority) {
            SortedSet<NodeId> here = Split.among(withoutDown.census().certain(), withoutDown.reachable());
            SortedSet<NodeId> there = Split.among(withoutDown.census().possible(), withoutDown.unreachable());
            assertThat(here).as(row).hasSameSizeAs(there);
            return Departure.TIE_BY_ALL;
        }
        assertThat(split.census().voters()).as(row).anyMatch(voter -> UNCERTAIN.contains(voter.phase()));
        return Departure.WORST_CASE;
    }

    private static Split with(Split split, UnaryOperator<Voter> change) {
        List<Voter> voters = split.census().voters().stream().map(change).toList();
        return new Split(new Census(voters), split.unreachable());
    }

    /** A generated split, which may not require a decision. */
    private record Case(Split split) {
        /**
         * Runs {@code then} unless all unreachable members are down or exiting. Pekko also leaves those to the leader.
         */
        void ifOpen(Consumer<Split> then) {
            boolean isOpen = split.census().voters().stream()
                    .filter(voter -> split.unreachable().contains(voter.node()))
                    .anyMatch(voter -> !EnumSet.of(Phase.DOWN, Phase.EXITING).contains(voter.phase()));
            if (isOpen) {
                then.accept(split);
            }
        }
    }

    private static Case split(int members, int phases, int side, int oldest) {
        List<Voter> voters = new ArrayList<>();
        SortedSet<NodeId> unreachable = new TreeSet<>();
        for (int member = 0, rest = phases; member < members; member++, rest /= PHASES.size()) {
            Phase phase = PHASES.get(rest % PHASES.size());
            boolean isYoung = phase == Phase.JOINING || phase == Phase.WEAKLY_UP;
            int age = 1 + (member + members - oldest) % members;
            NodeId node = PartitionSketch.node(String.valueOf((char) ('A' + member)));
            voters.add(Voter.of(node, phase, isYoung ? Voter.NOT_YET : age));
            if ((side >> member & 1) == 0) {
                unreachable.add(node);
            }
        }
        return new Case(new Split(new Census(voters), unreachable));
    }
}
