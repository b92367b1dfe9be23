package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Checks that the states of one member form a semilattice under merge. */
class MemberStateTest {
    private static final int ROUNDS = 5_000;

    /** Returns a random state of node 2. The value ranges are small so that ties are common. */
    static MemberState any(RandomGenerator random) {
        Status status = Status.fromCode(random.nextInt(Status.maxCode() + 1));
        long[] uids = random.longs(random.nextInt(6), 3, 12).toArray();
        boolean isAccused = status == Status.SUSPECT || status == Status.UNREACHABLE;
        byte[] said = {(byte) random.nextInt(2)};
        return new MemberState(
                SwimHarness.node(2),
                1_002,
                random.nextInt(4),
                status,
                random.nextInt(4) == 0,
                isAccused ? SuspectingNodes.of(uids) : SuspectingNodes.NONE,
                random.nextBoolean() ? Metadata.EMPTY : new Metadata(random.nextInt(3), said));
    }

    @Test
    void merge_is_commutative_associative_and_idempotent() {
        for (long seed = 0; seed < ROUNDS; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            MemberState one = any(random);
            MemberState two = any(random);
            MemberState three = any(random);

            assertThat(one.merge(two)).as("seed %d", seed).isEqualTo(two.merge(one));
            assertThat(one.merge(two).merge(three)).as("seed %d", seed).isEqualTo(one.merge(two.merge(three)));
            assertThat(one.merge(one)).as("seed %d", seed).isEqualTo(one);
        }
    }

    @Test
    void merge_never_reverts_an_incarnation_a_final_status_or_metadata() {
        for (long seed = 0; seed < ROUNDS; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            MemberState held = any(random);

            MemberState joined = held.merge(any(random));

            assertThat(joined.incarnation()).as("seed %d", seed).isGreaterThanOrEqualTo(held.incarnation());
            assertThat(joined.metadata()).as("seed %d", seed).isGreaterThanOrEqualTo(held.metadata());
            assertThat(held.status().isFinal() && joined.status().compareTo(held.status()) < 0)
                    .as("seed %d", seed)
                    .isFalse();
        }
    }

    @Test
    void keeps_the_four_smallest_suspecting_uids_regardless_of_order() {
        SuspectingNodes late =
                SuspectingNodes.of(9, 8, 7).union(SuspectingNodes.of(1, 9)).union(SuspectingNodes.of(3));
        SuspectingNodes early =
                SuspectingNodes.of(3).union(SuspectingNodes.of(7, 1)).union(SuspectingNodes.of(9, 8));

        assertThat(late.uids()).containsExactly(1L, 3L, 7L, 8L);
        assertThat(early).isEqualTo(late);
        assertThat(early).hasSameHashCodeAs(late);
    }

    @Test
    void rejects_merging_states_of_different_nodes() {
        assertThatThrownBy(() -> SwimHarness.alive(2).merge(SwimHarness.alive(3)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("must be a state of");
    }

    @Test
    void rejects_suspecting_nodes_on_an_unsuspected_member_and_a_negative_incarnation() {
        MemberState alive = SwimHarness.alive(2);

        assertThatThrownBy(() ->
                        new MemberState(alive.node(), 0, 0, Status.ALIVE, false, SuspectingNodes.of(3), Metadata.EMPTY))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> alive.aliveAt(-1)).isInstanceOf(IllegalArgumentException.class);
    }
}
