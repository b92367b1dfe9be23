package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests on a real node that outbox messages take effect exactly once and that reminders fire. */
@Tag("real-time")
@Tag("extended")
class StoredMessagesTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static ActorTestKit node;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = TestNode.start(snapshots, Map.of());
        EntitySettings brief =
                TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(200)).withSnapshotEvery(3);
        sharding = Sharding.start(
                node.system(),
                List.of(
                        new EntityType<>(Payer.class, Payer::new, brief),
                        new EntityType<>(Purse.class, Purse::new, brief)),
                ShardingSettings.defaults().withShards(4));
    }

    @AfterAll
    static void stop() {
        node.shutdownTestKit();
    }

    @AfterEach
    void mend() {
        FencingJournal.REFUSING.set(false);
        FencingJournal.FENCED.set(false);
        FencingJournal.GATE.getAndSet(CompletableFuture.completedFuture(null)).complete(null);
    }

    private static EntityRef<Payer> payer(String id) {
        return sharding.entity(Payer.class, id);
    }

    private static void awaitBalance(String purse, long cents) {
        Awaitility.await()
                .atMost(LONG)
                .until(() -> sharding.entity(Purse.class, purse).await(new Purse.Balance()), Predicate.isEqual(cents));
    }

    private static void awaitNotes(String payer, String... notes) {
        Awaitility.await()
                .atMost(LONG)
                .until(() -> payer(payer).await(new Payer.Notes()), Predicate.isEqual(List.of(notes)));
    }

    @Test
    void an_outbox_message_is_delivered() {
        assertThat(payer("a").await(new Payer.Pay("a", 30))).isEqualTo(1);
        assertThat(payer("a").await(new Payer.Pay("a", 12))).isEqualTo(2);

        awaitBalance("a", 42);
    }

    @Test
    void the_sender_receives_replies_and_rejections() {
        payer("b").await(new Payer.Pay("b", 30));
        payer("b").await(new Payer.Take("b", 20));
        payer("b").await(new Payer.Take("b", 20));

        awaitNotes("b", "pays 30", "took 20, left 10", "only 10 left");
        awaitBalance("b", 10);
    }

    @Test
    void a_message_whose_receiver_fails_to_write_is_resent_and_takes_effect_once() {
        sharding.entity(Purse.class, "c").await(new Purse.Deposit(1));
        payer("c").await(new Payer.Remember("far", Duration.ofDays(1))); // Registers the payer in the wake-up schedule.
        FencingJournal.GATE.set(new CompletableFuture<>());
        CompletableFuture<Integer> paid =
                payer("c").ask(new Payer.Pay("c", 30), LONG).toCompletableFuture();
        FencingJournal.GATE.get().complete(null);
        paid.join();

        awaitBalance("c", 31);
    }

    @Test
    @Tag("slow")
    void a_receiver_with_hundreds_of_senders_handles_no_message_twice() {
        IntStream.range(0, 600).forEach(index -> payer("many" + index).await(new Payer.Pay("many", 1)));

        awaitBalance("many", 600);
    }

    @Test
    void a_write_with_more_messages_than_the_outbox_limit_fails_immediately() {
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> payer("j").await(new Payer.Share(10_001)))
                .withMessageContaining("a write may send at most 10000 messages, not 10001");
    }

    @Test
    void an_entity_with_many_senders_is_erased_promptly() {
        IntStream.range(0, 190).forEach(index -> payer("few" + index).await(new Payer.Pay("few", 1)));
        awaitBalance("few", 190);

        assertThat(sharding.entity(Purse.class, "few").ask(new Purse.Burn(), Duration.ofSeconds(10)))
                .succeedsWithin(LONG);
    }

    @Test
    void a_reminder_fires_although_the_entity_has_been_passivated() {
        Instant before = Instant.now();
        payer("d").await(new Payer.Remember("milk", Duration.ofSeconds(2)));

        awaitNotes("d", "milk");

        assertThat(Duration.between(before, Instant.now())).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void reminders_still_fire_after_many_entities_erased_themselves_in_a_reminder() {
        IntStream.range(0, 100).forEach(index -> payer("leaves" + index).await(new Payer.LeaveSoon()));

        payer("i").await(new Payer.Remember("milk", Duration.ofSeconds(1)));

        awaitNotes("i", "milk");
    }

    @Test
    void a_canceled_reminder_does_not_fire() {
        payer("e").await(new Payer.Remember("milk", Duration.ofSeconds(1)));
        payer("e").await(new Payer.Remember("bread", Duration.ofSeconds(2)));
        payer("e").await(new Payer.Forget("milk"));

        awaitNotes("e", "bread");
    }

    @Test
    void unanswered_messages_are_reported() {
        payer("h").await(new Payer.Waste("h"));

        Awaitility.await()
                .atMost(LONG)
                .until(() -> sharding.unanswered(Payer.class).stream()
                        .anyMatch(waiting -> waiting.id().equals("h") && waiting.count() == 1));
        assertThat(sharding.unansweredMessages()).isPositive();
    }

    @Test
    void nothing_is_sent_when_the_write_is_rejected() {
        payer("f").await(new Payer.Notes());
        FencingJournal.REFUSING.set(true);
        assertThatExceptionOfType(WriteFailed.class).isThrownBy(() -> payer("f").await(new Payer.Pay("f", 5)));
        FencingJournal.REFUSING.set(false);

        payer("f").await(new Payer.Pay("f", 7));

        awaitBalance("f", 7);
        awaitNotes("f", "pays 7");
    }

    @Test
    void requests_that_wait_for_the_wakeup_schedule_fail_when_its_write_fails() {
        FencingJournal.FENCED.set(true);
        List<CompletableFuture<Integer>> paid = IntStream.range(0, 200)
                .mapToObj(index -> payer("fails" + index)
                        .ask(new Payer.Pay("fails", 1), LONG)
                        .toCompletableFuture())
                .toList();

        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> paid.stream().allMatch(CompletableFuture::isDone));
        assertThat(paid).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void an_entity_is_erased_only_when_its_messages_have_arrived() {
        payer("g").await(new Payer.Pay("g", 5));
        payer("g").await(new Payer.Leave());

        awaitBalance("g", 5);
        awaitNotes("g");
    }
}
