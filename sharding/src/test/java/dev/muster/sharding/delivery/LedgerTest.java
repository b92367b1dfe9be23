package dev.muster.sharding.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.SendKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private static Answered answered(String key, long atMillis, int bytes) {
        return new Answered(
                new RequestKey(key, atMillis - 5), "Add", atMillis, Answer.success(new Cbor(new byte[bytes])));
    }

    private static LedgerPart part(String key, long atMillis) {
        return LedgerPart.of(answered(key, atMillis, 1));
    }

    @Test
    void the_oldest_answer_is_forgotten_when_there_are_too_many_and_its_time_is_kept() {
        Ledger ledger = new Ledger(new Retention(HOUR, 2), 1);
        ledger.add(part("a", 1_000));
        ledger.add(part("b", 2_000));
        assertThat(ledger.mayHaveForgotten(new RequestKey("new", 0))).isFalse();

        ledger.add(part("c", 3_000));

        assertThat(ledger.find(new RequestKey("a", 995))).isNull();
        assertThat(ledger.find(new RequestKey("b", 0))).isEqualTo(answered("b", 2_000, 1));
        assertThat(ledger.mayHaveForgotten(new RequestKey("a", 995))).isTrue();
        assertThat(ledger.mayHaveForgotten(new RequestKey("new", 996))).isFalse();
    }

    @Test
    void a_key_from_a_clock_that_is_ahead_does_not_make_new_keys_of_others_look_forgotten() {
        Ledger ledger = new Ledger(Retention.DEFAULT.withEachState(), 1);
        for (long now = 10; now < 50_000; now += 10) {
            assertThat(ledger.mayHaveForgotten(new RequestKey("k" + now, now - 5)))
                    .as("at %d ms", now)
                    .isFalse();
            RequestKey key = new RequestKey("k" + now, now % 500 == 0 ? now + 30_000 : now - 5);
            ledger.add(LedgerPart.of(new Answered(key, "Add", now, Answer.success(Cbor.NONE))));
        }

        assertThat(ledger.size()).isEqualTo(200);
    }

    @Test
    void whatever_the_clocks_say_a_key_that_was_answered_never_looks_new_and_the_latest_answers_are_there() {
        Random random = new Random(1);
        Ledger ledger = new Ledger(new Retention(HOUR, 20), 1);
        List<RequestKey> keys = new ArrayList<>();
        for (long now = 0; now < 500_000; now += 1000) {
            RequestKey key = new RequestKey("k" + now, now + random.nextInt(-60_000, 60_000));
            keys.add(key);

            ledger.add(LedgerPart.of(new Answered(key, "Add", now, Answer.success(Cbor.NONE))));

            assertThat(keys).allMatch(known -> ledger.find(known) != null || ledger.mayHaveForgotten(known));
            assertThat(keys.subList(Math.max(0, keys.size() - 10), keys.size()))
                    .allMatch(latest -> ledger.find(latest) != null);
        }
    }

    @Test
    void answers_are_forgotten_after_their_time() {
        Ledger ledger = new Ledger(new Retention(HOUR, 100), 1);
        ledger.add(part("a", 0));
        ledger.add(part("b", HOUR.toMillis()));
        assertThat(ledger.size()).isEqualTo(2);

        ledger.add(part("c", HOUR.toMillis() + 1));

        assertThat(ledger.size()).isEqualTo(2);
        assertThat(ledger.mayHaveForgotten(new RequestKey("a", -5))).isTrue();
    }

    @Test
    void large_answers_are_forgotten_sooner_but_the_last_one_stays() {
        Ledger ledger = new Ledger(new Retention(HOUR, 100), 1);
        ledger.add(LedgerPart.of(answered("a", 0, Retention.MOST_BYTES / 2)));
        ledger.add(LedgerPart.of(answered("b", 1, Retention.MOST_BYTES / 2)));
        assertThat(ledger.size()).isEqualTo(1);

        ledger.add(LedgerPart.of(answered("c", 2, 2 * Retention.MOST_BYTES)));

        assertThat(ledger.size()).isEqualTo(1);
        assertThat(ledger.find(new RequestKey("c", 0))).isNotNull();
    }

    private static Outgoing outgoing(long number, int bytes) {
        return new Outgoing(number, new EntityName("E", "to"), new Encoded("m", new Cbor(new byte[bytes])), "");
    }

    @Test
    void there_is_room_for_so_many_messages_and_for_so_many_bytes() {
        Ledger ledger = new Ledger(Retention.DEFAULT, 1);
        ledger.add(new LedgerPart(0, List.of(), List.of(outgoing(1, Outbox.MOST_BYTES - 1000), outgoing(2, 1))));
        Outbox outbox = Objects.requireNonNull(ledger.outbox());
        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 1)))).isTrue();
        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 1000)))).isFalse();
        assertThat(outbox.hasRoomFor(Collections.nCopies(Outbox.MOST - 1, outgoing(3, 0))))
                .isFalse();

        ledger.add(new LedgerPart(0, List.of(), List.of(new Settled(1), new Settled(2))));

        assertThat(outbox.hasRoomFor(List.of(outgoing(3, 2 * Outbox.MOST_BYTES))))
                .as("one that is alone")
                .isTrue();
    }

    @Test
    void far_beyond_the_limit_internal_work_is_throttled_but_never_stopped() {
        Ledger ledger = new Ledger(Retention.DEFAULT, 1);
        ledger.add(new LedgerPart(0, List.of(), List.of(outgoing(1, 1), outgoing(2, 4 * Outbox.MOST_BYTES))));
        Outbox outbox = Objects.requireNonNull(ledger.outbox());
        List<Outgoing> more = List.of(outgoing(3, 1));
        outbox.overflowed(5000);

        assertThat(outbox.acceptsOverflow(more, 5999)).isFalse();
        assertThat(outbox.acceptsOverflow(more, 6000)).as("after a second").isTrue();
        outbox.answered(outbox.take(0).get(0));
        assertThat(outbox.acceptsOverflow(more, 5001)).as("after a reply").isTrue();
    }

    @Test
    void expired_replies_are_dropped_without_another_keyed_request() {
        Ledger ledger = new Ledger(Retention.DEFAULT, 1);
        RequestKey key = new RequestKey("key", 1000);
        ledger.add(LedgerPart.of(new Answered(key, "R", 1000, Answer.success(Cbor.NONE))));
        ledger.expire(1000 + HOUR.toMillis());
        assertThat(ledger.find(key)).isNotNull();

        ledger.expire(1001 + HOUR.toMillis());

        assertThat(ledger.all().answers()).isEmpty();
        assertThat(ledger.mayHaveForgotten(key)).isTrue();
    }

    @Test
    void the_sender_of_an_expired_message_is_asked_although_the_inbox_has_room() {
        Ledger ledger = new Ledger(Retention.DEFAULT, 1);
        ledger.add(new LedgerPart(0, List.of(), List.of(incoming("old"))));
        Inbox inbox = Objects.requireNonNull(ledger.inbox());
        assertThat(inbox.toAsk()).isEmpty();

        ledger.expire(1 + HOUR.toMillis());

        assertThat(inbox.toAsk()).containsExactly(incoming("old"));
    }

    @Test
    void a_sender_that_an_erasure_ignores_is_still_recognized() {
        Ledger ledger = new Ledger(Retention.DEFAULT, 1);
        Incoming handled = incoming("unhosted");
        ledger.add(new LedgerPart(0, List.of(), List.of(handled)));

        Objects.requireNonNull(ledger.inbox()).ignoreForErasure(handled.origin());

        assertThat(ledger.hindrance()).isNull();
        assertThat(ledger.answerTo(new SendKey(handled.origin(), handled.number(), 0)))
                .isEqualTo(handled.answer());
    }

    private static Incoming incoming(String sender) {
        return new Incoming(new SendKey.Origin(new EntityName("E", sender), 1), 1, Answer.success(Cbor.NONE));
    }

    @Test
    void senders_that_never_say_that_they_have_settled_do_not_keep_others_from_being_forgotten() {
        Ledger ledger = new Ledger(new Retention(HOUR, 100), 1, 2);
        for (int sender = 0; sender < 100; sender++) {
            ledger.add(new LedgerPart(0, List.of(), List.of(incoming("s" + sender))));
        }
        Inbox inbox = Objects.requireNonNull(ledger.inbox());

        for (int round = 0; round < 100; round++) {
            inbox.toAsk()
                    .forEach(asked ->
                            inbox.told(asked, asked.origin().sender().id().length() > 2));
        }

        assertThat(inbox.size()).as("ten of them are silent").isEqualTo(10);
    }

    @Test
    void the_kit_remembers_for_as_long_as_a_node_does_where_nothing_is_set() {
        assertThat(RetentionReader.read(ConfigFactory.defaultReference())).isEqualTo(Retention.DEFAULT);
    }

    @Test
    void what_is_stored_of_it_makes_the_same_ledger() {
        Ledger ledger = new Ledger(new Retention(HOUR, 2), 1);
        for (int i = 0; i < 5; i++) {
            ledger.add(part("k" + i, 1_000L * i));
        }
        Ledger restored = new Ledger(new Retention(HOUR, 2), 1);

        restored.add(ledger.all());

        assertThat(restored.all()).isEqualTo(ledger.all());
        assertThat(new Ledger(new Retention(HOUR, 2), 1).all().isEmpty()).isTrue();
    }
}
