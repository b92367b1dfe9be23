package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.CallOrder.Member;
import dev.muster.entities.foundation.request.CallOrder.Step;
import org.junit.jupiter.api.Test;

class CallOrderTest {
    private final Throwable refusal = new IllegalStateException("refused");

    private final CallOrder order = new CallOrder("T", "t", 0);
    private final Member first = send();
    private final Member second = send();

    @Test
    void a_refused_call_waits_for_the_outcome_of_a_later_one() {
        order.onRefused(first, refusal);

        assertThat(order.onBackoffEnded(first, false)).isEqualTo(Step.WAIT);
    }

    @Test
    void a_refused_call_fails_if_a_later_one_was_accepted() {
        order.onRefused(first, refusal);
        order.onAccepted(second);
        order.onAttemptEnded(second);

        assertThat(order.onBackoffEnded(first, false)).isEqualTo(Step.FAIL);
    }

    @Test
    void an_awaited_call_is_sent_again_although_another_thread_has_got_ahead() {
        first.markAwaited();
        order.onRefused(first, refusal);
        order.onAccepted(second);

        assertThat(order.onAttemptEnded(second)).isTrue();
        assertThat(order.release()).isSameAs(first);
        assertThat(order.isOvertaken(first)).isFalse();
    }

    @Test
    void only_the_oldest_refused_call_is_sent_again_and_the_others_follow_once_it_is_accepted() {
        order.onRefused(second, refusal);
        order.onRefused(first, refusal);
        Member third = send();

        assertThat(order.onBackoffEnded(second, false)).isEqualTo(Step.WAIT);
        assertThat(order.onBackoffEnded(first, false)).isEqualTo(Step.SEND);
        order.onAccepted(first);

        assertThat(order.onAttemptEnded(first)).isTrue();
        assertThat(order.release()).isSameAs(second);
        assertThat(order.release()).isSameAs(third);
        assertThat(order.release()).isNull();
    }

    @Test
    void a_release_stops_at_the_next_refusal() {
        order.onRefused(second, refusal);
        send();
        order.onAttemptEnded(first);

        order.onRefused(order.release(), refusal);

        assertThat(order.release()).isNull();
    }

    @Test
    void a_retry_takes_only_the_earlier_reserved_calls_along_in_order() {
        Member third = send();
        Member fourth = send();
        order.onReserved(fourth);
        order.onReserved(second);
        order.onReserved(third);
        order.onReserved(first);

        assertThat(order.pollReservedBefore(third)).isSameAs(first);
        assertThat(order.pollReservedBefore(third)).isSameAs(second);
        assertThat(order.pollReservedBefore(third)).isNull();
        assertThat(order.pollReservedBefore(fourth)).isNull();
    }

    @Test
    void it_closes_with_its_last_call() {
        assertThat(order.leave(first)).isFalse();
        assertThat(order.leave(second)).isTrue();
        assertThat(order.tryJoin(new Member())).isFalse();
    }

    private Member send() {
        Member call = new Member();
        order.tryJoin(call);
        order.beforeFirstAttempt(call);
        return call;
    }
}
