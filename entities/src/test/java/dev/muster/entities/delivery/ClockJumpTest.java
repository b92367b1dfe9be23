package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.threads.SteadyClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A stored reply outlasts a wrong clock on any node. */
class ClockJumpTest {
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final IdempotencyKey KEY = new IdempotencyKey("first", 0);

    private long wallMillis = 1_800_000_000_000L;
    private long nanos;
    private final DeliveryState state = new DeliveryState(
            new ReplyRetention(Duration.ofHours(1), 100), 1, new SteadyClock(() -> wallMillis, () -> nanos));

    private void store(IdempotencyKey key, long atMillis) {
        state.apply(new DeliveryRecord(
                0, List.of(new StoredReply(key, "Pay", atMillis, EncodedReply.success(Cbor.EMPTY))), List.of()));
    }

    private void pass(Duration time) {
        wallMillis += time.toMillis();
        nanos += time.toNanos();
        state.expireReplies(wallMillis);
    }

    @Test
    void a_reply_keeps_its_whole_retention_after_the_clock_has_jumped_forward() {
        store(KEY, wallMillis);
        wallMillis += DAY_MILLIS;

        pass(Duration.ofMinutes(59));
        assertThat(state.findStoredReply(KEY)).isNotNull();

        pass(Duration.ofMinutes(2));
        assertThat(state.findStoredReply(KEY)).isNull();
    }

    @Test
    void a_key_is_refused_for_a_whole_day_after_the_clock_has_jumped_forward() {
        store(KEY, wallMillis);
        pass(Duration.ofHours(2));

        wallMillis += 2 * DAY_MILLIS;

        pass(Duration.ofHours(21));
        assertThat(state.mayHaveForgotten(new IdempotencyKey(KEY.text(), wallMillis)))
                .isTrue();
        pass(Duration.ofHours(2));
        assertThat(state.mayHaveForgotten(new IdempotencyKey(KEY.text(), wallMillis)))
                .isFalse();
    }

    @Test
    void a_key_is_refused_for_a_whole_day_after_the_clock_has_jumped_back() {
        store(KEY, wallMillis);
        pass(Duration.ofHours(2));

        wallMillis -= 2 * DAY_MILLIS;

        pass(Duration.ofHours(21));
        assertThat(state.mayHaveForgotten(new IdempotencyKey(KEY.text(), wallMillis)))
                .isTrue();
        assertThat(state.mayHaveForgotten(new IdempotencyKey("new", wallMillis)))
                .isFalse();
    }

    @Test
    void a_reply_from_an_owner_with_a_fast_clock_does_not_expire_the_earlier_ones() {
        store(KEY, wallMillis);

        store(new IdempotencyKey("second", 0), wallMillis + DAY_MILLIS);

        assertThat(state.findStoredReply(KEY)).isNotNull();
    }
}
