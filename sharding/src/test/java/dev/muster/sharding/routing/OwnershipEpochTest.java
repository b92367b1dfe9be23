package dev.muster.sharding.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.membership.NodeId;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OwnershipEpochTest {
    private static final long EPOCH = 10;
    private static final long PATIENCE = 100;
    private static final long STOP_PATIENCE = 400;
    private static final NodeId A = new NodeId("a", 1, 7);
    private static final NodeId SELF = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 2);
    private static final NodeId C = new NodeId("c", 1, 3);
    private static final List<NodeId> MEMBERS = List.of(SELF, B, C);

    private final OwnershipEpoch ownership =
            new OwnershipEpoch(SELF, EPOCH, 2, new OwnershipEpoch.Patience(PATIENCE, STOP_PATIENCE));

    @BeforeEach
    void lease() {
        ownership.leased();
    }

    @Test
    void a_question_that_comes_before_the_lease_is_answered_with_it() {
        OwnershipEpoch early = new OwnershipEpoch(SELF, EPOCH, 2, new OwnershipEpoch.Patience(PATIENCE, STOP_PATIENCE));

        assertThat(early.asked(B, 3)).isEmpty();
        assertThat(early.asked(C, 1)).isEmpty();
        assertThat(early.asked(B, 4)).isEmpty();
        early.gone(C, 0);

        assertThat(early.leased()).containsExactly(new OwnershipOutput.Located(B, 4, EPOCH));
        assertThat(early.leased()).isEmpty();
    }

    @Test
    void a_question_is_answered_while_it_serves() {
        assertThat(ownership.asked(B, 3)).containsExactly(new OwnershipOutput.Located(B, 3, EPOCH));
    }

    @Test
    void a_hand_off_closes_those_who_were_told_and_answers_no_more_questions() {
        ownership.asked(B, 1);
        ownership.asked(SELF, 1);

        assertThat(ownership.handOff(A, MEMBERS, 0))
                .containsExactly(new OwnershipOutput.Drain(SELF, EPOCH, 1), new OwnershipOutput.Drain(B, EPOCH, 1));
        assertThat(ownership.asked(C, 1)).isEmpty();
        assertThat(ownership.handOff(A, MEMBERS, 1)).isEmpty();
    }

    @Test
    void it_is_quiet_when_all_streams_of_all_nodes_are_flushed_and_one_flush_will_do_for_itself() {
        ownership.asked(B, 1);
        ownership.asked(SELF, 1);
        ownership.handOff(A, MEMBERS, 0);

        assertThat(ownership.flushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.flushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.flushed(SELF, 0, 1, 0)).isEmpty();
        assertThat(ownership.flushed(B, 1, 1, 0)).containsExactly(new OwnershipOutput.Quiet());
        assertThat(ownership.flushed(B, 1, 1, 0)).isEmpty();
    }

    @Test
    void it_answers_no_question_once_it_is_quiet_and_releases_when_it_has_stopped() {
        ownership.asked(B, 1);
        ownership.handOff(A, MEMBERS, 0);
        ownership.flushed(B, 0, 1, 0);
        ownership.flushed(B, 1, 1, 0);

        assertThat(ownership.asked(C, 1)).isEmpty();
        ownership.stops();
        assertThat(ownership.asked(C, 2)).isEmpty();
        assertThat(ownership.stopped()).containsExactly(new OwnershipOutput.Released(B, EPOCH));
    }

    @Test
    void a_shard_that_nobody_uses_is_quiet_at_once() {
        assertThat(ownership.handOff(A, MEMBERS, 0)).containsExactly(new OwnershipOutput.Quiet());
    }

    @Test
    void who_is_no_member_is_not_waited_for() {
        ownership.asked(B, 1);
        ownership.asked(C, 1);

        assertThat(ownership.handOff(A, List.of(SELF, B), 0)).containsExactly(new OwnershipOutput.Drain(B, EPOCH, 1));
        ownership.flushed(B, 0, 1, 0);
        assertThat(ownership.gone(B, 0)).containsExactly(new OwnershipOutput.Quiet());
    }

    @Test
    void a_hand_off_that_takes_too_long_is_given_up_and_names_who_did_not_flush() {
        ownership.asked(B, 1);
        ownership.asked(C, 1);
        ownership.handOff(A, MEMBERS, 0);
        ownership.flushed(C, 0, 1, 0);
        ownership.flushed(C, 1, 1, 0);

        assertThat(ownership.tick(PATIENCE - 1)).isEmpty();
        assertThat(ownership.tick(PATIENCE)).containsExactly(new OwnershipOutput.Reopen(List.of(B)));
        assertThat(ownership.asked(C, 2)).containsExactly(new OwnershipOutput.Located(C, 2, EPOCH));
    }

    @Test
    void a_hand_off_whose_coordinator_is_gone_is_given_up_at_once() {
        ownership.asked(B, 1);
        assertThat(ownership.gone(A, 0)).as("none is under way").isEmpty();
        ownership.handOff(A, MEMBERS, 0);
        assertThat(ownership.awaited()).containsExactly(B);

        assertThat(ownership.gone(A, 0)).containsExactly(new OwnershipOutput.Reopen(List.of(B)));
        assertThat(ownership.awaited()).isEmpty();
        assertThat(ownership.asked(C, 2)).containsExactly(new OwnershipOutput.Located(C, 2, EPOCH));
    }

    @Test
    void a_node_that_leaves_answers_no_question_and_gives_no_hand_off_up() {
        ownership.asked(B, 1);
        ownership.leaves();

        assertThat(ownership.asked(C, 1)).isEmpty();
        assertThat(ownership.handOff(A, MEMBERS, 0)).containsExactly(new OwnershipOutput.Drain(B, EPOCH, 1));
        assertThat(ownership.tick(STOP_PATIENCE)).isEmpty();
        assertThat(ownership.gone(A, STOP_PATIENCE)).isEmpty();
        assertThat(ownership.gone(B, STOP_PATIENCE)).containsExactly(new OwnershipOutput.Quiet());
        assertThat(ownership.tick(3 * STOP_PATIENCE)).isEmpty();
    }

    @Test
    void a_late_answer_to_a_hand_off_that_was_given_up_does_not_count_for_the_next() {
        ownership.asked(B, 1);
        ownership.handOff(A, MEMBERS, 0);
        ownership.tick(PATIENCE);
        ownership.handOff(A, MEMBERS, PATIENCE);

        assertThat(ownership.flushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.flushed(B, 1, 1, 0)).isEmpty();
        assertThat(ownership.flushed(B, 0, 2, 0)).isEmpty();
        assertThat(ownership.flushed(B, 1, 2, 0)).containsExactly(new OwnershipOutput.Quiet());
    }

    @Test
    void a_quiet_shard_that_is_not_stopped_serves_again() {
        ownership.handOff(A, MEMBERS, 50);

        assertThat(ownership.tick(50 + STOP_PATIENCE - 1)).isEmpty();
        assertThat(ownership.tick(50 + STOP_PATIENCE)).containsExactly(new OwnershipOutput.Reopen(List.of()));
        assertThat(ownership.asked(B, 1)).containsExactly(new OwnershipOutput.Located(B, 1, EPOCH));
    }

    @Test
    void a_quiet_shard_says_so_again_to_who_asks_again() {
        ownership.asked(B, 1);
        ownership.handOff(A, MEMBERS, 0);
        assertThat(ownership.handOff(A, MEMBERS, 10)).isEmpty();
        ownership.gone(B, 50);

        assertThat(ownership.handOff(A, MEMBERS, 60)).containsExactly(new OwnershipOutput.Quiet());
    }

    @Test
    void a_stop_without_preparation_releases_too() {
        ownership.asked(B, 1);
        ownership.asked(C, 1);
        ownership.gone(C, 0);

        assertThat(ownership.stopped()).containsExactly(new OwnershipOutput.Released(B, EPOCH));
        assertThat(ownership.asked(B, 2)).isEmpty();
        assertThat(ownership.tick(PATIENCE)).isEmpty();
    }

    @Test
    void a_stream_that_does_not_exist_is_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ownership.flushed(B, 2, 1, 0))
                .withMessageContaining("between 0 and 1");
    }
}
