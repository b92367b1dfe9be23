package dev.muster.sharding.cluster.handoff;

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
            new OwnershipEpoch(SELF, EPOCH, 2, new OwnershipEpoch.Timeouts(PATIENCE, STOP_PATIENCE));

    @BeforeEach
    void lease() {
        ownership.onLeaseGranted();
    }

    @Test
    void a_locate_request_is_deferred_until_the_lease_is_granted() {
        OwnershipEpoch early = new OwnershipEpoch(SELF, EPOCH, 2, new OwnershipEpoch.Timeouts(PATIENCE, STOP_PATIENCE));

        assertThat(early.onLocateRequest(B, 3)).isEmpty();
        assertThat(early.onLocateRequest(C, 1)).isEmpty();
        assertThat(early.onLocateRequest(B, 4)).isEmpty();
        early.onMemberRemoved(C, 0);

        assertThat(early.onLeaseGranted()).containsExactly(new OwnershipOutput.Located(B, 4, EPOCH));
        assertThat(early.onLeaseGranted()).isEmpty();
    }

    @Test
    void answers_locate_requests_while_serving() {
        assertThat(ownership.onLocateRequest(B, 3)).containsExactly(new OwnershipOutput.Located(B, 3, EPOCH));
    }

    @Test
    void a_hand_off_drains_known_senders_and_ignores_further_locate_requests() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(SELF, 1);

        assertThat(ownership.prepareHandOff(A, MEMBERS, 0))
                .containsExactly(new OwnershipOutput.Drain(SELF, EPOCH, 1), new OwnershipOutput.Drain(B, EPOCH, 1));
        assertThat(ownership.onLocateRequest(C, 1)).isEmpty();
        assertThat(ownership.prepareHandOff(A, MEMBERS, 1)).isEmpty();
    }

    @Test
    void a_drain_request_is_repeated_only_to_the_senders_that_have_not_flushed() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(SELF, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);

        ownership.onFlushed(SELF, 0, 1, 0);

        assertThat(ownership.repeatDrain(A)).isEmpty();
        assertThat(ownership.repeatDrain(B)).containsExactly(new OwnershipOutput.Drain(B, EPOCH, 1));
    }

    @Test
    void quiesces_after_a_flush_on_every_remote_stream_and_one_local_flush() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(SELF, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);

        assertThat(ownership.onFlushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.onFlushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.onFlushed(SELF, 0, 1, 0)).isEmpty();
        assertThat(ownership.onFlushed(B, 1, 1, 0)).containsExactly(new OwnershipOutput.Quiesced());
        assertThat(ownership.onFlushed(B, 1, 1, 0)).isEmpty();
    }

    @Test
    void ignores_locate_requests_once_quiesced_and_releases_senders_when_stopped() {
        ownership.onLocateRequest(B, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);
        ownership.onFlushed(B, 0, 1, 0);
        ownership.onFlushed(B, 1, 1, 0);

        assertThat(ownership.onLocateRequest(C, 1)).isEmpty();
        ownership.markStopping();
        assertThat(ownership.onLocateRequest(C, 2)).isEmpty();
        assertThat(ownership.onStopped()).containsExactly(new OwnershipOutput.Released(B, EPOCH));
    }

    @Test
    void an_unused_shard_quiesces_immediately() {
        assertThat(ownership.prepareHandOff(A, MEMBERS, 0)).containsExactly(new OwnershipOutput.Quiesced());
    }

    @Test
    void does_not_wait_for_senders_that_are_not_members() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(C, 1);

        assertThat(ownership.prepareHandOff(A, List.of(SELF, B), 0))
                .containsExactly(new OwnershipOutput.Drain(B, EPOCH, 1));
        ownership.onFlushed(B, 0, 1, 0);
        assertThat(ownership.onMemberRemoved(B, 0)).containsExactly(new OwnershipOutput.Quiesced());
    }

    @Test
    void a_timed_out_hand_off_is_abandoned_and_reports_the_unflushed_senders() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(C, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);
        ownership.onFlushed(C, 0, 1, 0);
        ownership.onFlushed(C, 1, 1, 0);

        assertThat(ownership.tick(PATIENCE - 1)).isEmpty();
        assertThat(ownership.tick(PATIENCE)).containsExactly(new OwnershipOutput.Reopen(List.of(B)));
        assertThat(ownership.onLocateRequest(C, 2)).containsExactly(new OwnershipOutput.Located(C, 2, EPOCH));
    }

    @Test
    void a_hand_off_is_abandoned_when_its_coordinator_is_removed() {
        ownership.onLocateRequest(B, 1);
        assertThat(ownership.onMemberRemoved(A, 0)).as("none is under way").isEmpty();
        ownership.prepareHandOff(A, MEMBERS, 0);
        assertThat(ownership.unflushedSenders()).containsExactly(B);

        assertThat(ownership.onMemberRemoved(A, 0)).containsExactly(new OwnershipOutput.Reopen(List.of(B)));
        assertThat(ownership.unflushedSenders()).isEmpty();
        assertThat(ownership.onLocateRequest(C, 2)).containsExactly(new OwnershipOutput.Located(C, 2, EPOCH));
    }

    @Test
    void a_leaving_node_ignores_locate_requests_and_never_abandons_a_hand_off() {
        ownership.onLocateRequest(B, 1);
        ownership.markLeaving();

        assertThat(ownership.onLocateRequest(C, 1)).isEmpty();
        assertThat(ownership.prepareHandOff(A, MEMBERS, 0)).containsExactly(new OwnershipOutput.Drain(B, EPOCH, 1));
        assertThat(ownership.tick(STOP_PATIENCE)).isEmpty();
        assertThat(ownership.onMemberRemoved(A, STOP_PATIENCE)).isEmpty();
        assertThat(ownership.onMemberRemoved(B, STOP_PATIENCE)).containsExactly(new OwnershipOutput.Quiesced());
        assertThat(ownership.tick(3 * STOP_PATIENCE)).isEmpty();
    }

    @Test
    void a_late_flush_from_an_abandoned_hand_off_does_not_count_for_the_next() {
        ownership.onLocateRequest(B, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);
        ownership.tick(PATIENCE);
        ownership.prepareHandOff(A, MEMBERS, PATIENCE);

        assertThat(ownership.onFlushed(B, 0, 1, 0)).isEmpty();
        assertThat(ownership.onFlushed(B, 1, 1, 0)).isEmpty();
        assertThat(ownership.onFlushed(B, 0, 2, 0)).isEmpty();
        assertThat(ownership.onFlushed(B, 1, 2, 0)).containsExactly(new OwnershipOutput.Quiesced());
    }

    @Test
    void a_quiesced_shard_resumes_serving_if_it_is_not_stopped() {
        ownership.prepareHandOff(A, MEMBERS, 50);

        assertThat(ownership.tick(50 + STOP_PATIENCE - 1)).isEmpty();
        assertThat(ownership.tick(50 + STOP_PATIENCE)).containsExactly(new OwnershipOutput.Reopen(List.of()));
        assertThat(ownership.onLocateRequest(B, 1)).containsExactly(new OwnershipOutput.Located(B, 1, EPOCH));
    }

    @Test
    void a_quiesced_shard_confirms_a_repeated_prepare_request() {
        ownership.onLocateRequest(B, 1);
        ownership.prepareHandOff(A, MEMBERS, 0);
        assertThat(ownership.prepareHandOff(A, MEMBERS, 10)).isEmpty();
        ownership.onMemberRemoved(B, 50);

        assertThat(ownership.prepareHandOff(A, MEMBERS, 60)).containsExactly(new OwnershipOutput.Quiesced());
    }

    @Test
    void an_unprepared_stop_also_releases_the_senders() {
        ownership.onLocateRequest(B, 1);
        ownership.onLocateRequest(C, 1);
        ownership.onMemberRemoved(C, 0);

        assertThat(ownership.onStopped()).containsExactly(new OwnershipOutput.Released(B, EPOCH));
        assertThat(ownership.onLocateRequest(B, 2)).isEmpty();
        assertThat(ownership.tick(PATIENCE)).isEmpty();
    }

    @Test
    void rejects_an_invalid_stream_number() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ownership.onFlushed(B, 2, 1, 0))
                .withMessageContaining("between 0 and 1");
    }
}
