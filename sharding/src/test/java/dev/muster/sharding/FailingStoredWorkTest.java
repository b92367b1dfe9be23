package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A stored message, reply handler or reminder that fails delays only what has to stay behind it. */
@Tag("real-time")
@Tag("extended")
class FailingStoredWorkTest {
    /** The restart backoff outlasts the test, so an entity that entered it would fail the test. */
    private static final EntitySettings SETTINGS = TestNode.PATIENT
            .withRestartBackoff(Duration.ofMinutes(10), Duration.ofMinutes(10))
            .withPassivateAfter(Duration.ofMillis(200));

    private static ProgrammableNode node;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = ProgrammableNode.start(snapshots, SETTINGS);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    @Tag("slow")
    void a_reply_handler_that_throws_pauses_only_its_receiver() {
        AtomicInteger failures = new AtomicInteger();
        Run quote = run(broker -> broker.done()).whenAnswered(self -> {
            failures.incrementAndGet();
            throw new NoClassDefFoundError("a defect");
        });

        node.run(
                "buyer",
                self -> self.send("shop", Collections.nCopies(50, new Note("paid")))
                        .thenSend(self.other("broker"), quote)
                        .thenSend(self.other("broker"), new Note("behind the quote"))
                        .thenDone());

        patiently().until(() -> failures.get() >= 3 && node.notes("shop").size() == 50);
        patiently().until(() -> node.unanswered("buyer") == 2);
        assertThat(node.notes("broker")).isEmpty();
        assertThat(node.notes("buyer")).as("it still answers").isEmpty();
    }

    @Test
    @Tag("slow")
    void a_message_that_keeps_failing_does_not_take_its_receiver_down() {
        AtomicInteger failures = new AtomicInteger();
        Run poison = run(receiver -> {
            failures.incrementAndGet();
            return null;
        });
        node.run("poisoner", self -> self.send("victim", List.of(poison)).thenDone());
        patiently().until(() -> failures.get() >= 3);

        node.run(
                "friend",
                self -> self.send("victim", List.of(new Note("hello"))).thenDone());

        node.awaitNotes("victim", "hello");
    }

    @Test
    void a_reminder_whose_event_cannot_be_encoded_lets_the_others_fire() {
        Run unstorable = run(self -> self.note("half a pair: \uD83C").thenDone());

        node.run(
                "alarm",
                self -> self.persist()
                        .remind("a", Duration.ZERO, unstorable)
                        .remind("b", Duration.ZERO, unstorable)
                        .remind("c", Duration.ZERO, new Note("fired"))
                        .thenDone());

        node.awaitNotes("alarm", "fired");
    }

    @Test
    void a_reminder_whose_write_is_rejected_lets_the_others_fire() {
        Run refused = run(self -> self.note(FencingJournal.REFUSED_TEXT).thenDone());

        node.run(
                "refused",
                self -> self.persist()
                        .remind("a", Duration.ZERO, refused)
                        .remind("b", Duration.ZERO, new Note("fired"))
                        .thenDone());

        node.awaitNotes("refused", "fired");
    }

    @Test
    void a_sender_with_unanswered_messages_stays_listed_while_it_is_passivated() {
        Run poison = run(receiver -> null);
        node.run(
                "sleeper",
                self -> self.send("sleeper-receiver", List.of(poison)).thenDone());

        patiently().until(() -> Programmable.PASSIVATIONS.contains("sleeper"));

        assertThat(node.unanswered("sleeper")).isEqualTo(1);
        assertThat(node.sharding().unansweredMessages()).isPositive();
    }

    @Test
    void a_reminder_fires_after_recovery_although_its_wakeup_was_lost() {
        Instant due = Instant.now().plusSeconds(3);
        CompletableFuture<Instant> fired = new CompletableFuture<>();
        Run ring = run(self ->
                self.persist().thenRun(state -> fired.complete(Instant.now())).thenDone());
        node.run("unlisted", self -> self.persist().remindAt("ring", due, ring).thenDone());
        patiently().until(() -> Programmable.PASSIVATIONS.contains("unlisted"));
        Adapter.toClassic(node.kit().system())
                .actorSelection("/system/sharding/Programmable/*/*")
                .tell(new WakeupScheduleActor.Reschedule("unlisted", WakeupSchedule.NEVER), ActorRef.noSender());

        node.notes("unlisted");

        assertThat(EntityException.joinAndUnwrap(fired.orTimeout(1, TimeUnit.MINUTES)))
                .isAfterOrEqualTo(due);
    }

    @Test
    void a_stale_wakeup_does_not_activate_an_entity() {
        CompletableFuture<Void> registered = new CompletableFuture<>();
        node.run(
                "marker",
                self -> self.persist()
                        .remind("ring", Duration.ofMillis(500), new Note("fired"))
                        .thenDone());

        Adapter.toClassic(node.kit().system())
                .actorSelection("/system/sharding/Programmable/*/*")
                .tell(
                        new WakeupScheduleActor.Register("never-used", 0, failure -> registered.complete(null)),
                        ActorRef.noSender());

        assertThat(registered).succeedsWithin(PATIENCE);
        node.awaitNotes("marker", "fired");
        assertThat(Programmable.ACTIVATIONS).doesNotContain("never-used");
    }
}
