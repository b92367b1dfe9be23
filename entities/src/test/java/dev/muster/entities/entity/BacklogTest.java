package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OneWayReplyTo;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.FailureReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BacklogTest {
    private static final long SECOND = 1_000_000_000L;

    private final Map<RequestDelivery, String> failures = new LinkedHashMap<>();
    private final Backlog backlog = new Backlog(Duration.ofSeconds(5), failures::put, 0);
    private boolean hasRoom;

    @Test
    void requests_leave_in_order_once_the_first_can_run() {
        RequestDelivery first = blocked(ask("Pay", 5));
        RequestDelivery second = add(tell("Note"), 0);
        assertThat(backlog.poll(0)).isNull();

        hasRoom = true;

        assertThat(backlog.poll(0)).isSameAs(first);
        assertThat(backlog.poll(0)).isSameAs(second);
        assertThat(backlog.poll(0)).isNull();
        assertThat(backlog.size()).isZero();
    }

    @Test
    void an_ask_waits_for_its_own_timeout_and_fails_just_before_it() {
        RequestDelivery patient = blocked(ask("Pay", 60));
        RequestDelivery sameClass = add(ask("Pay", 60), 0);
        assertThat(pollAt(59 * SECOND)).isNull();
        assertThat(failures).isEmpty();

        pollAt(60 * SECOND - SECOND / 5);

        assertThat(failures).containsOnlyKeys(patient, sameClass);
        assertThat(failures.get(patient)).contains("cannot do this yet: full; nothing was stored");
    }

    @Test
    void a_read_passes_a_stalled_request_after_half_of_its_time() {
        RequestDelivery stalled = blocked(ask("Pay", 60));
        RequestDelivery read = add(ask("Get", 4), 0);
        assertThat(pollAt(2 * SECOND - 1)).isNull();

        assertThat(pollAt(2 * SECOND)).isSameAs(read);
        assertThat(FailureCodec.decode(ReplyStatus.NOT_OWNER, failures.get(stalled))
                        .reason())
                .isEqualTo(FailureReason.OVERTAKEN);
    }

    @Test
    void a_blocked_tell_outlasts_every_timeout_and_the_grace_period() {
        RequestDelivery tell = blocked(tell("Pay"));
        backlog.startHandOffGracePeriod(2 * SECOND);

        assertThat(pollAt(SECOND)).isNull();
        assertThat(pollAt(3600 * SECOND)).isSameAs(tell);
        assertThat(backlog.isOverdue(3600 * SECOND)).isTrue();
        assertThat(failures).isEmpty();
    }

    @Test
    void a_read_that_passes_a_blocked_tell_fails_only_the_asks_ahead_of_it() {
        RequestDelivery tell = blocked(tell("Pay"));
        RequestDelivery write = add(ask("Note", 60), 0);
        RequestDelivery read = add(ask("Get", 4), 0);
        assertThat(pollAt(2 * SECOND)).isSameAs(write);
        backlog.block("it would write", false, () -> true);

        assertThat(backlog.poll(2 * SECOND)).isSameAs(read);
        assertThat(backlog.isPassing(read)).isTrue();
        assertThat(backlog.poll(2 * SECOND)).isNull();

        assertThat(failures).containsOnlyKeys(write);
        hasRoom = true;
        assertThat(backlog.poll(2 * SECOND)).isSameAs(tell);
    }

    @Test
    void the_next_attempt_of_once_takes_the_place_of_the_previous_one() {
        RequestDelivery attempt = blocked(once("Close"));
        RequestDelivery later = add(tell("Add"), 0);
        assertThat(pollAt(3 * SECOND)).isNull();
        assertThat(failures).containsOnlyKeys(attempt);
        hasRoom = true;
        assertThat(pollAt(4 * SECOND))
                .as("an attempt that has failed must not run")
                .isNull();

        RequestDelivery retry = add(once("Close"), 4 * SECOND);

        assertThat(pollAt(4 * SECOND)).isSameAs(retry);
        assertThat(pollAt(4 * SECOND)).isSameAs(later);
    }

    @Test
    void a_reserved_position_lasts_until_it_is_handed_back_ahead_of_later_requests() {
        RequestDelivery attempt = blocked(once("Close"));
        RequestDelivery later = add(tell("Add"), 0);
        pollAt(3 * SECOND);
        List<RequestDelivery> handedBack = new ArrayList<>();

        backlog.extendReservations(10 * SECOND);
        assertThat(pollAt(10 * SECOND)).isNull();
        backlog.removeIf(handedBack::add);

        assertThat(handedBack).containsExactly(attempt, later);
    }

    @Test
    void the_reservation_of_an_abandoned_once_is_released() {
        blocked(once("Close"));
        RequestDelivery later = add(tell("Add"), 0);
        pollAt(3 * SECOND);

        assertThat(pollAt(5 * SECOND)).isSameAs(later);
    }

    @Test
    void a_moving_shard_fails_the_blocked_request_and_serves_the_others() {
        RequestDelivery stalled = blocked(ask("Pay", 60));
        RequestDelivery later = add(tell("Note"), 0);
        backlog.startHandOffGracePeriod(2 * SECOND);
        assertThat(pollAt(SECOND)).isNull();

        assertThat(pollAt(2 * SECOND)).isSameAs(later);
        assertThat(failures.get(stalled)).contains("its shard is moving");
    }

    @Test
    void asks_are_bounded() {
        IntStream.range(0, Stash.MAX_REQUESTS).forEach(index -> add(ask("Pay", 5), 0));

        assertThat(backlog.add(ask("Pay", 5), 0)).isFalse();
        assertThat(backlog.add(tell("Pay"), 0)).isTrue();
    }

    @Test
    void the_size_in_bytes_follows_the_requests_that_remain() {
        RequestDelivery first = blocked(ask("Pay", 5));
        RequestDelivery second = add(tell("Note"), 0);
        assertThat(backlog.askBytes()).isEqualTo(first.estimatedBytes());

        backlog.removeIf(first::equals);

        assertThat(backlog.askBytes()).isZero();
        assertThat(backlog.tellBytes()).isEqualTo(second.estimatedBytes());
        assertThat(backlog.poll(0)).isSameAs(second);
    }

    @Test
    void a_read_overtakes_a_reservation_and_the_next_attempt_fails() {
        blocked(once("Pay"));
        RequestDelivery read = add(ask("Get", 6), 0);
        assertThat(pollAt(3 * SECOND)).isSameAs(read);
        assertThat(backlog.poll(3 * SECOND)).isNull();
        assertThat(backlog.isFinished()).isFalse();

        RequestDelivery retry = add(once("Pay"), 4 * SECOND);

        assertThat(FailureCodec.decode(ReplyStatus.NOT_OWNER, failures.get(retry))
                        .reason())
                .isEqualTo(FailureReason.OVERTAKEN);
        assertThat(backlog.isFinished()).isTrue();
    }

    private RequestDelivery pollAt(long nowNanos) {
        backlog.tick(nowNanos);
        return backlog.poll(nowNanos);
    }

    private RequestDelivery blocked(RequestDelivery delivery) {
        add(delivery, 0);
        backlog.block("full", false, () -> hasRoom);
        return delivery;
    }

    private RequestDelivery add(RequestDelivery delivery, long nowNanos) {
        assertThat(backlog.add(delivery, nowNanos)).isTrue();
        return delivery;
    }

    private static RequestDelivery tell(String request) {
        return new RequestDelivery("T", "t", new EncodedValue(request, Cbor.EMPTY), new Caller(-1));
    }

    private static RequestDelivery ask(String request, int timeoutSeconds) {
        return new RequestDelivery("T", "t", new EncodedValue(request, Cbor.EMPTY), new Caller(timeoutSeconds * 1000L));
    }

    private static RequestDelivery once(String request) {
        return new RequestDelivery(
                "T", "t", new EncodedValue(request, Cbor.EMPTY), new Caller(3000), new IdempotencyKey("key", 0));
    }

    /** Represents a tell if the timeout is negative. */
    private static final class Caller implements OneWayReplyTo {
        private final long timeoutMillis;

        Caller(long timeoutMillis) {
            this.timeoutMillis = timeoutMillis;
        }

        @Override
        public long remainingMillis() {
            return timeoutMillis;
        }

        @Override
        public boolean isOneWay() {
            return timeoutMillis < 0;
        }

        @Override
        public void requestRetry(RequestDelivery request, String text) {
            throw new AssertionError("a request was sent back for a retry: " + text);
        }
    }
}
