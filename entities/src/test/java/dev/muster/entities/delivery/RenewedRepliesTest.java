package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.threads.ClockRange;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RenewedRepliesTest {
    private static final long NOW_MILLIS = Duration.ofMinutes(30).toMillis();

    private final StoredReplies replies =
            new StoredReplies(new ReplyRetention(Duration.ofHours(1), 3), ClockRange.UNLIMITED);

    private static StoredReply reply(String key, long millis) {
        return new StoredReply(new IdempotencyKey(key, 0), "Add", millis, EncodedReply.success(Cbor.EMPTY));
    }

    @Test
    void a_write_stores_a_renewed_reply_before_those_that_cannot_be_archived_yet() {
        replies.renew(reply("renewed", 0), NOW_MILLIS);

        assertThat(replies.sortRenewedFirst(List.of(
                        reply("deferred", NOW_MILLIS), reply("renewed", NOW_MILLIS), reply("current", NOW_MILLIS))))
                .extracting(reply -> reply.key().text())
                .containsExactly("renewed", "deferred", "current");
    }

    @Test
    void a_write_holds_no_more_renewed_replies_than_the_entity_keeps() {
        for (int index = 0; index < 10; index++) {
            replies.renew(reply("k" + index, 0), NOW_MILLIS);
        }

        assertThat(replies.withRenewed(List.of())).hasSize(3);
    }
}
