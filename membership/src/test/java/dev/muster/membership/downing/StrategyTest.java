package dev.muster.membership.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import java.time.Duration;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which members are downed when each side of a partition decides independently. {@link PartitionSketch} explains
 * the notation.
 */
class StrategyTest {
    private static void check(Strategy strategy, String row) {
        String[] parts = row.split(" => ", 2);

        assertThat(PartitionSketch.of(parts[0]).outcome(strategy)).isEqualTo(parts[1]);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B} | {C, D, E} => downs A, B",
                "{A, B, C} | {D, E} => downs D, E",
                "{A, B} | {C, D} => downs C, D",
                "{B, C} | {A, D} => downs B, C",
                "{A} | {B} => downs B",
                "{A} | {B} | {C} => downs everybody",
                "{A, B} | {C} | {D} => downs C, D",
                "{C, D} | {A} | {B} => downs everybody",
                // A joining member counts for the other side, where it may already be up, but never for the local side.
                "{A, B} | {C+} => downs C",
                "{A, B} | {C+, D+} => downs C, D",
                "{C, D} | {A+, B~} => downs everybody",
                "{A, B} | {C+, D+, E~} => downs everybody",
                "{A, C+, D+} | {B, E} => downs everybody",
                "{A, B, C+} | {D} => downs D",
                // While the founder is the only member that is up, no other node can move members to up.
                "{B} | {A+} => downs A",
                "{C} | {A+, B~} => downs A, B",
                "{B-} | {A+} => downs everybody",
                // A leaving member may already have left in the view of the other side.
                "{A, B, C-} | {D, E} => downs D, E",
                "{B, C, D-} | {A, E} => downs everybody",
                "{A-, B, C} | {D} => downs D",
                "{A, B} | {C-, D-} => downs C, D",
                "{A-} | {B} => downs everybody",
                // An exiting member is not counted.
                "{A, B!} | {C, D} => downs A",
                "{A, B!, C!} | {D} => downs D",
                "{A, B} | {C!, D} => downs D",
                // A downed member may not have learned of its downing, so it counts for the other side until it is
                // removed.
                "{A, Bx} | {C} => downs everybody",
                "{A, B, Cx} | {D} => downs D",
                "{B, C, Ax} | {D} => downs everybody",
                "{A, B, C, Dx} | {E} => downs E"
            })
    void keep_majority(String row) {
        check(new KeepMajority(""), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A:web, B, C} | {D:web, E:web} => downs A, B, C",
                "{A:web, B} | {C:web, D, E} => downs C, D, E",
                "{A:web} | {B, C, D} => downs B, C, D",
                "{A:db, B:db} | {C:web} => downs A, B",
                "{A, B} | {C} => downs everybody"
            })
    void keep_majority_counting_only_the_role_web(String row) {
        check(new KeepMajority("web"), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B} | {C} => downs C",
                "{A} | {B, C} => downs A",
                "{A} | {B} => downs everybody",
                "{A} | {B} | {C} => downs everybody",
                // Two members are a safe quorum only in a cluster of at most three.
                "{A, B} | {C, D} => downs everybody",
                "{A, B, C} | {D} => downs everybody",
                "{A, B} | {C, D+} => downs C, D",
                "{A, B+} | {C} => downs everybody",
                "{A, B~} | {C} => downs everybody",
                "{A, B-} | {C} => downs everybody",
                "{A, B, C!} | {D} => downs D",
                "{A, B} | {C, D!} => downs C",
                "{A, B, Cx} | {D+} => downs D",
                "{A, B, Cx} | {D} => downs everybody"
            })
    void static_quorum_of_two(String row) {
        check(new StaticQuorum(2, ""), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A:db, B:db} | {C:db, D, E, F} => downs C, D, E, F",
                "{A, B, C} | {D:db} => downs everybody",
            })
    void static_quorum_of_two_with_the_role_db(String row) {
        check(new StaticQuorum(2, "db"), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B} | {C, D, E} => downs C, D, E",
                "{A, B, C} | {*D, E} => downs A, B, C",
                // The oldest member is downed if it is alone, so that its crash does not take down the cluster.
                "{A} | {B, C} => downs A",
                "{A} | {B, C, D} => downs A",
                "{A} | {B} => downs B",
                "{A} | {B} | {C} => downs everybody",
                "{A, B+} | {C, D} => downs everybody",
                "{A} | {B, C+} => downs everybody",
                "{A, B-} | {C, D} => downs everybody",
                // While the oldest member is leaving, other nodes may already treat the next one as the oldest.
                "{A-, B, C} | {D, E} => downs D, E",
                "{A-, C, D} | {B, E} => downs everybody",
                "{A!, B, C} | {D, E} => downs D, E",
                "{A!, C, D} | {B, E} => downs C, D",
                "{B, C} | {Ax, D} => downs everybody",
                "{B, C, D} | {Ax} | {E+} => downs everybody"
            })
    void keep_oldest_unless_it_is_alone(String row) {
        check(new KeepOldest(KeepOldest.IfAlone.DOWN, ""), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A} | {B, C, D} => downs B, C, D",
                "{A, B} | {*C} => downs A, B",
                "{A+, B+} | {C} => downs A, B",
                "{A-} | {B, C} => downs everybody",
                "{A-, B} | {C, D} => downs C, D",
                "{A!, B} | {C} => downs C"
            })
    void keep_oldest_even_if_it_is_alone(String row) {
        check(new KeepOldest(KeepOldest.IfAlone.KEEP, ""), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B:db} | {C:db, D:db} => downs A, B",
                "{A, B:db, E:db} | {C:db, D:db} => downs C, D",
                "{A, B} | {C, D} => downs everybody"
            })
    void keep_oldest_counting_only_the_role_db(String row) {
        check(new KeepOldest(KeepOldest.IfAlone.DOWN, "db"), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B} | {C, D, E} => downs A, B",
                "{A, B, D} | {C, E} => downs A, B, D",
                "{A, B} | {C} => downs everybody",
                "{A, B} | {C, D-} => downs everybody",
                "{A, B} | {C, D+} => downs everybody",
                "{A, B} | {C-, D, E} => downs everybody",
                "{A, B} | {D, E} => downs everybody"
            })
    void keep_referee_with_referee_c_and_a_minimum_of_two_members(String row) {
        check(new KeepReferee(new ContactPoint("c", 1), 2), row);
        check(new KeepReferee(new ContactPoint("C.", 1), 2), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"{A, B, C} | {D} => downs everybody", "{A} | {B+} => downs everybody"})
    void down_all(String row) {
        check(new DownAll(), row);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(
            strings = {
                "{A, B} | {C, D, E} => A, B",
                "{A, B} | {C, D} => C, D",
                "{B, C} | {A, D} => B, C",
                "{A} | {B, C+} => B, C",
                "{A:web} | {B, C} => B, C",
                "{A} | {B} | {C} => A | B | C"
            })
    void lease_majority_lets_the_smaller_side_wait(String row) {
        String[] parts = row.split(" => ", 2);
        PartitionSketch sketch = PartitionSketch.of(parts[0]);
        String role = row.contains("web") ? "web" : "";
        LeaseMajority strategy = new LeaseMajority(role, Duration.ofSeconds(2), Duration.ofSeconds(40));

        assertThat(sketch.sides())
                .allSatisfy(
                        side -> assertThat(strategy.decide(sketch.seenBy(side))).isEqualTo(Verdict.DOWN_UNREACHABLE));
        assertThat(sketch.sides().stream()
                        .filter(side ->
                                strategy.acquireDelay(sketch.seenBy(side)).equals(Duration.ofSeconds(2)))
                        .map(PartitionSketch::names)
                        .collect(Collectors.joining(" | ")))
                .isEqualTo(parts[1]);
    }

    @Test
    void the_whole_cluster_is_always_a_quorum_but_one_member_of_an_exiting_cluster_is_not() {
        PartitionSketch whole = PartitionSketch.of("{A-, B-} | {C!}");
        PartitionSketch exiting = PartitionSketch.of("{A!} | {B!}");

        assertThat(new DownAll().holds(whole.census(), whole.sides().get(0))).isFalse();
        assertThat(new DownAll().holds(exiting.census(), exiting.sides().get(0)))
                .isFalse();
        assertThat(new DownAll().holds(exiting.census(), exiting.census().present()))
                .isTrue();
    }
}
