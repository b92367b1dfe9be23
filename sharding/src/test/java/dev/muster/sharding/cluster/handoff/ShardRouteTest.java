package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ShardRouteTest {
    private static final long RETRY = 160;
    private static final long FIRST_PAUSE = 10;
    private static final NodeId A = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 2);

    private final ShardRoute route = new ShardRoute(RETRY);

    @Test
    void only_the_first_held_message_sends_a_locate_request() {
        assertThat(route.onMessageHeld()).containsExactly(new RouteOutput.Locate(1));
        assertThat(route.onMessageHeld()).isEmpty();
    }

    @Test
    void the_first_locate_reply_opens_the_route_and_a_second_is_ignored() {
        route.onMessageHeld();

        assertThat(route.onShardLocated(1, A, 10)).containsExactly(new RouteOutput.Open(A, 10));
        assertThat(route.onShardLocated(1, A, 10)).isEmpty();
    }

    @Test
    void a_repeated_locate_keeps_its_attempt_number_so_that_a_slow_reply_counts() {
        route.onMessageHeld();

        assertThat(route.repeatLocate()).containsExactly(new RouteOutput.Locate(1));
        assertThat(route.onShardLocated(1, A, 10)).containsExactly(new RouteOutput.Open(A, 10));
    }

    @Test
    void delay_alone_does_not_repeat_a_locate() {
        route.onMessageHeld();

        assertThat(route.tick(100 * RETRY)).isEmpty();
        assertThat(route.unansweredAttempt()).isEqualTo(1);
    }

    @Test
    void refused_replies_are_followed_by_one_request_each_with_exponential_backoff() {
        route.onMessageHeld();
        route.onLocateRefused(1, 0);

        List<Long> repeated = LongStream.range(0, 4 * RETRY)
                .filter(now -> !route.tick(now).isEmpty())
                .peek(now -> route.onLocateRefused(1, now))
                .boxed()
                .toList();

        assertThat(repeated).containsExactly(FIRST_PAUSE, 30L, 70L, 150L, 310L, 470L, 630L);
    }

    @Test
    void a_loss_repeats_a_locate_at_once() {
        route.onMessageHeld();

        assertThat(route.onLoss(B::equals)).containsExactly(new RouteOutput.Locate(1));
    }

    @Test
    void a_flushed_route_locates_again_if_its_release_may_have_been_lost() {
        close(A, 10);
        route.onMessageHeld();

        assertThat(route.onLoss(B::equals)).isEmpty();
        assertThat(route.onLoss(A::equals)).containsExactly(new RouteOutput.Locate(2));
    }

    @Test
    void a_loss_leaves_an_open_route_alone() {
        open(A, 10);

        assertThat(route.onLoss(A::equals)).isEmpty();
    }

    @Test
    void a_locate_that_was_lost_while_nothing_was_held_is_sent_with_the_next_message() {
        route.onMessageHeld();
        route.onHeldQueueEmptied();

        assertThat(route.onLoss(A::equals)).isEmpty();
        assertThat(route.onMessageHeld()).containsExactly(new RouteOutput.Locate(2));
    }

    @Test
    void a_drain_request_is_flushed_after_the_grace_period() {
        open(A, 10);

        assertThat(route.onDrainRequest(A, 10, 1)).containsExactly(new RouteOutput.Close(1));
        assertThat(route.onMessageHeld()).isEmpty();
        assertThat(route.onGracePeriodElapsed(1, 6)).containsExactly(new RouteOutput.Flush(A, 10, 1));
        assertThat(route.onGracePeriodElapsed(1, 7)).isEmpty();
    }

    @Test
    void a_release_ends_the_wait_of_a_flushed_route() {
        close(A, 10);
        route.onMessageHeld();

        assertThat(route.onShardReleased(A, 10)).containsExactly(new RouteOutput.Locate(2));
    }

    @Test
    void a_flushed_route_locates_again_after_a_timeout() {
        close(A, 10);
        route.onMessageHeld();

        assertThat(route.tick(RETRY - 1)).isEmpty();
        assertThat(route.tick(RETRY)).containsExactly(new RouteOutput.Locate(2));
        assertThat(route.onShardLocated(2, A, 10)).containsExactly(new RouteOutput.Open(A, 10));
    }

    @Test
    void a_stale_locate_reply_does_not_open_the_route() {
        close(A, 10);
        route.onMessageHeld();
        route.onShardReleased(A, 10);

        assertThat(route.onShardLocated(1, A, 10)).isEmpty();
        assertThat(route.onShardLocated(2, B, 20)).containsExactly(new RouteOutput.Open(B, 20));
    }

    @Test
    void repeated_drain_requests_are_flushed_once_with_the_latest_round() {
        open(A, 10);
        route.onDrainRequest(A, 10, 1);

        assertThat(route.onDrainRequest(A, 10, 2)).isEmpty();
        assertThat(route.onGracePeriodElapsed(1, 0)).containsExactly(new RouteOutput.Flush(A, 10, 2));
        assertThat(route.onDrainRequest(A, 10, 3)).containsExactly(new RouteOutput.Flush(A, 10, 3));
    }

    @Test
    void a_drain_request_from_another_owner_is_flushed_immediately() {
        assertThat(route.onDrainRequest(A, 10, 1)).containsExactly(new RouteOutput.Flush(A, 10, 1));
        open(B, 20);
        assertThat(route.onDrainRequest(A, 10, 1)).containsExactly(new RouteOutput.Flush(A, 10, 1));
        assertThat(route.onDrainRequest(B, 19, 1)).containsExactly(new RouteOutput.Flush(B, 19, 1));
    }

    @Test
    void forgets_a_removed_owner_and_locates_with_the_next_message() {
        open(A, 10);

        assertThat(route.onMemberRemoved(A)).containsExactly(new RouteOutput.Close(1));
        assertThat(route.onMessageHeld()).containsExactly(new RouteOutput.Locate(2));
        assertThat(route.onGracePeriodElapsed(1, 7)).isEmpty();
    }

    @Test
    void a_route_that_waits_for_a_removed_owner_locates_immediately() {
        close(A, 10);
        route.onMessageHeld();

        assertThat(route.onMemberRemoved(A)).containsExactly(new RouteOutput.Locate(2));
    }

    @Test
    void ignores_a_locate_reply_from_a_removed_node() {
        route.onMessageHeld();

        assertThat(route.onMemberRemoved(A)).containsExactly(new RouteOutput.Locate(1));
        assertThat(route.onShardLocated(1, A, 10)).isEmpty();
        assertThat(route.onShardLocated(1, B, 20)).containsExactly(new RouteOutput.Open(B, 20));
    }

    @Test
    void the_removal_of_another_node_changes_nothing() {
        open(A, 10);

        assertThat(route.onMemberRemoved(B)).isEmpty();
        assertThat(route.onDrainRequest(A, 10, 1)).containsExactly(new RouteOutput.Close(1));
    }

    @Test
    void an_unprepared_stop_closes_an_open_route() {
        open(A, 10);

        assertThat(route.onShardReleased(A, 10)).containsExactly(new RouteOutput.Close(1));
        assertThat(route.onMessageHeld()).containsExactly(new RouteOutput.Locate(2));
    }

    @Test
    void a_release_by_an_earlier_ownership_epoch_leaves_an_open_route_alone() {
        open(B, 20);

        assertThat(route.onShardReleased(A, 10)).isEmpty();
        assertThat(route.onShardReleased(B, 19)).isEmpty();
    }

    @Test
    void an_earlier_grace_period_does_not_count_for_a_later_drain() {
        open(A, 10);
        route.onMemberRemoved(A);
        route.onMessageHeld();
        route.onShardLocated(2, B, 20);

        assertThat(route.onDrainRequest(B, 20, 1)).containsExactly(new RouteOutput.Close(2));
        assertThat(route.onGracePeriodElapsed(1, 3)).isEmpty();
        assertThat(route.onGracePeriodElapsed(2, 4)).containsExactly(new RouteOutput.Flush(B, 20, 1));
    }

    @Test
    void holding_a_message_while_the_route_is_open_throws() {
        open(A, 10);

        assertThatIllegalStateException()
                .isThrownBy(() -> route.onMessageHeld())
                .withMessageContaining("the route to a:1#1 is open");
    }

    private void open(NodeId owner, long epoch) {
        route.onMessageHeld();
        route.onShardLocated(1, owner, epoch);
    }

    private void close(NodeId owner, long epoch) {
        open(owner, epoch);
        route.onDrainRequest(owner, epoch, 1);
        route.onGracePeriodElapsed(1, 0);
    }
}
