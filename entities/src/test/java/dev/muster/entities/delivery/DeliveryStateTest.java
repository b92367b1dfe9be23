package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.threads.ClockRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeliveryStateTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private static StoredReply storedReply(String key, long atMillis, int bytes) {
        return new StoredReply(
                marked(key, atMillis - 5), "Add", atMillis, EncodedReply.success(new Cbor(new byte[bytes])));
    }

    private static IdempotencyKey marked(String name, long firstTriedMillis) {
        return new IdempotencyKey("muster-once:" + Math.max(0, firstTriedMillis) + ":" + name, firstTriedMillis);
    }

    private static DeliveryRecord part(String key, long atMillis) {
        return DeliveryRecord.ofReply(storedReply(key, atMillis, 1));
    }

    @Test
    void evicting_the_oldest_marked_key_at_the_limit_raises_the_watermark() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 2), 1);
        deliveryState.apply(part("a", 1_000));
        deliveryState.apply(part("b", 2_000));
        assertThat(deliveryState.mayHaveForgotten(marked("new", 0))).isFalse();

        deliveryState.apply(part("c", 3_000));

        assertThat(deliveryState.findStoredReply(marked("a", 995))).isNull();
        assertThat(deliveryState.findStoredReply(marked("b", 1_995))).isEqualTo(storedReply("b", 2_000, 1));
        assertThat(deliveryState.mayHaveForgotten(marked("a", 995))).isTrue();
        assertThat(deliveryState.mayHaveForgotten(marked("new", 996))).isFalse();
    }

    @Test
    void a_key_from_a_clock_that_is_ahead_does_not_make_other_new_keys_look_evicted() {
        DeliveryState deliveryState = new DeliveryState(ReplyRetention.DEFAULT.forDurableEntity(), 1);
        for (long now = 10; now < 50_000; now += 10) {
            assertThat(deliveryState.mayHaveForgotten(marked("k" + now, now - 5)))
                    .as("at %d ms", now)
                    .isFalse();
            IdempotencyKey key = marked("k" + now, now % 500 == 0 ? now + 30_000 : now - 5);
            deliveryState.apply(
                    DeliveryRecord.ofReply(new StoredReply(key, "Add", now, EncodedReply.success(Cbor.EMPTY))));
        }

        assertThat(deliveryState.entryCount()).isEqualTo(200);
    }

    @Test
    void under_any_clock_skew_a_used_key_never_looks_new_and_the_latest_replies_are_kept() {
        Random random = new Random(1);
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 20), 1);
        List<IdempotencyKey> keys = new ArrayList<>();
        for (long now = 0; now < 500_000; now += 1000) {
            IdempotencyKey key = marked("k" + now, now + random.nextInt(-60_000, 60_000));
            keys.add(key);

            deliveryState.apply(
                    DeliveryRecord.ofReply(new StoredReply(key, "Add", now, EncodedReply.success(Cbor.EMPTY))));

            assertThat(keys)
                    .allMatch(known ->
                            deliveryState.findStoredReply(known) != null || deliveryState.mayHaveForgotten(known));
            assertThat(keys.subList(Math.max(0, keys.size() - 10), keys.size()))
                    .allMatch(latest -> deliveryState.findStoredReply(latest) != null);
        }
    }

    @Test
    void replies_expire_after_the_retention_time() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 100), 1);
        deliveryState.apply(part("a", 0));
        deliveryState.apply(part("b", HOUR.toMillis()));
        assertThat(deliveryState.entryCount()).isEqualTo(2);

        deliveryState.apply(part("c", HOUR.toMillis() + 1));

        assertThat(deliveryState.entryCount()).isEqualTo(2);
        assertThat(deliveryState.mayHaveForgotten(marked("a", -5))).isTrue();
    }

    @Test
    void large_replies_are_evicted_sooner_but_the_last_one_is_kept() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 100), 1);
        deliveryState.apply(DeliveryRecord.ofReply(storedReply("a", 0, ReplyRetention.MAX_BYTES / 2)));
        deliveryState.apply(DeliveryRecord.ofReply(storedReply("b", 1, ReplyRetention.MAX_BYTES / 2)));
        assertThat(deliveryState.entryCount()).isEqualTo(1);

        deliveryState.apply(DeliveryRecord.ofReply(storedReply("c", 2, 2 * ReplyRetention.MAX_BYTES)));

        assertThat(deliveryState.entryCount()).isEqualTo(1);
        assertThat(deliveryState.findStoredReply(marked("c", -3))).isNotNull();
    }

    private static OutgoingMessage outgoing(long number, int bytes) {
        return new OutgoingMessage(
                number, new EntityName("E", "to"), new EncodedValue("m", new Cbor(new byte[bytes])), "");
    }

    @Test
    void the_outbox_is_limited_by_message_count_and_by_bytes() {
        DeliveryState deliveryState = new DeliveryState(ReplyRetention.DEFAULT, 1);
        deliveryState.apply(new DeliveryRecord(
                0, List.of(), List.of(outgoing(1, Outbox.MAX_BYTES - 1000), outgoing(2, 1))));
        Outbox outbox = Objects.requireNonNull(deliveryState.outbox());
        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 1)))).isTrue();
        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 1000)))).isFalse();
        assertThat(outbox.hasRoomFor(Collections.nCopies(Outbox.MAX_MESSAGES - 1, outgoing(3, 0))))
                .isFalse();

        deliveryState.apply(new DeliveryRecord(0, List.of(), List.of(new MessageSettled(1), new MessageSettled(2))));

        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 2 * Outbox.MAX_BYTES))))
                .as("one that is alone")
                .isTrue();
    }

    @Test
    void far_beyond_the_limit_internal_work_is_throttled_but_never_stopped() {
        DeliveryState deliveryState = new DeliveryState(ReplyRetention.DEFAULT, 1);
        deliveryState.apply(new DeliveryRecord(
                0, List.of(), List.of(outgoing(1, 1), outgoing(2, 4 * Outbox.MAX_BYTES))));
        Outbox outbox = Objects.requireNonNull(deliveryState.outbox());
        outbox.recordOverflow(5000);

        assertThat(outbox.acceptsOverflow(5999)).isFalse();
        assertThat(outbox.acceptsOverflow(6000)).as("after a second").isTrue();
        outbox.onReply(outbox.takeMessagesToSend(0).get(0));
        assertThat(outbox.acceptsOverflow(5001)).as("after a reply").isTrue();
    }

    @Test
    void expired_replies_are_dropped_without_another_keyed_request() {
        DeliveryState deliveryState = new DeliveryState(ReplyRetention.DEFAULT, 1);
        IdempotencyKey key = new IdempotencyKey("key", 1000);
        deliveryState.apply(DeliveryRecord.ofReply(new StoredReply(key, "R", 1000, EncodedReply.success(Cbor.EMPTY))));
        deliveryState.expireReplies(1000 + HOUR.toMillis());
        assertThat(deliveryState.findStoredReply(key)).isNotNull();

        deliveryState.expireReplies(1001 + HOUR.toMillis());

        assertThat(deliveryState.toFullRecord().replies()).isEmpty();
        assertThat(deliveryState.mayHaveForgotten(key)).isTrue();
    }

    @Test
    void the_sender_of_an_expired_message_is_queried_although_the_inbox_has_room() {
        DeliveryState deliveryState = new DeliveryState(ReplyRetention.DEFAULT, 1);
        deliveryState.apply(new DeliveryRecord(0, List.of(), List.of(handled("old"))));
        Inbox inbox = Objects.requireNonNull(deliveryState.inbox());
        assertThat(inbox.takeSendersToQuery(false)).isEmpty();

        deliveryState.expireReplies(1 + HOUR.toMillis());

        assertThat(inbox.takeSendersToQuery(false)).containsExactly(handled("old"));
    }

    @Test
    void a_tombstone_recognizes_a_handled_message_and_queries_its_sender() {
        DeliveryState erased = new DeliveryState(ReplyRetention.DEFAULT, 1);
        HandledMessage handled = handled("sender");
        erased.apply(new DeliveryRecord(0, List.of(), List.of(handled)));

        DeliveryState tombstone = new DeliveryState(ReplyRetention.DEFAULT, 2);
        tombstone.apply(erased.toTombstone());

        assertThat(tombstone.findReplyIfDuplicate(new OutboxMessageKey(handled.origin(), handled.number(), 0)))
                .isEqualTo(handled.answer());
        assertThat(Objects.requireNonNull(tombstone.inbox()).takeSendersToQuery(true))
                .containsExactly(handled);
    }

    @Test
    void a_tombstone_ends_a_message_whose_reply_was_deferred() {
        OutboxMessageKey key = new OutboxMessageKey(handled("sender").origin(), 7, 0);
        DeliveryState erased = new DeliveryState(ReplyRetention.DEFAULT, 1);
        erased.apply(new DeliveryRecord(0, List.of(), List.of(HandledMessage.deferred(key))));

        DeliveryState tombstone = new DeliveryState(ReplyRetention.DEFAULT, 2);
        tombstone.apply(erased.toTombstone());

        assertThat(tombstone.findReplyIfDuplicate(key)).isEqualTo(FailureCodec.lostToErasure());
    }

    private static HandledMessage handled(String sender) {
        return new HandledMessage(
                new OutboxMessageKey.Origin(new EntityName("E", sender), 1), 1, EncodedReply.success(Cbor.EMPTY));
    }

    @Test
    void eviction_keeps_up_with_new_senders_although_each_query_takes_many_writes() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 100), 1, 10, ClockRange.UNLIMITED);
        List<List<HandledMessage>> queriesByWrite = new ArrayList<>();

        for (int write = 0; write < 2000; write++) {
            deliveryState.apply(new DeliveryRecord(0, List.of(), List.of(handled("s" + write))));
            Inbox inbox = Objects.requireNonNull(deliveryState.inbox());
            if (write >= 40) {
                queriesByWrite.get(write - 40).forEach(asked -> inbox.onSettlementQueryResult(asked, true));
            }
            queriesByWrite.add(inbox.takeSendersToQuery(false));

            assertThat(inbox.senderCount()).isLessThan(150);
        }
    }

    @Test
    void senders_that_never_confirm_settlement_do_not_block_the_eviction_of_others() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 100), 1, 2, ClockRange.UNLIMITED);
        for (int sender = 0; sender < 100; sender++) {
            deliveryState.apply(new DeliveryRecord(0, List.of(), List.of(handled("s" + sender))));
        }
        Inbox inbox = Objects.requireNonNull(deliveryState.inbox());

        for (int round = 0; round < 100; round++) {
            inbox.takeSendersToQuery(false)
                    .forEach(asked -> inbox.onSettlementQueryResult(
                            asked, asked.origin().sender().id().length() > 2));
        }

        assertThat(inbox.senderCount()).as("ten of them are silent").isEqualTo(10);
    }

    @Test
    void the_default_retention_matches_the_reference_configuration() {
        assertThat(ReplyRetentionReader.read(ConfigFactory.defaultReference())).isEqualTo(ReplyRetention.DEFAULT);
    }

    @Test
    void applying_the_stored_records_rebuilds_the_same_state() {
        DeliveryState deliveryState = new DeliveryState(new ReplyRetention(HOUR, 2), 1);
        for (int i = 0; i < 5; i++) {
            deliveryState.apply(part("k" + i, 1_000L * i));
        }
        DeliveryState restored = new DeliveryState(new ReplyRetention(HOUR, 2), 1);

        restored.apply(deliveryState.toFullRecord());

        assertThat(restored.toFullRecord()).isEqualTo(deliveryState.toFullRecord());
        assertThat(new DeliveryState(new ReplyRetention(HOUR, 2), 1)
                        .toFullRecord()
                        .isEmpty())
                .isTrue();
    }
}
