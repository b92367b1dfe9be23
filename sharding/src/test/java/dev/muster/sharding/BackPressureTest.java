package dev.muster.sharding;

import static dev.muster.entities.behavior.EntityBehavior.MAX_PENDING_PIPES;
import static dev.muster.sharding.Programmable.failingUntil;
import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableCluster.OUTBOX_LIMIT;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Notes;
import dev.muster.sharding.Programmable.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A full outbox delays requests without reordering them, and never blocks the work that would drain it. */
class BackPressureTest {
    @RegisterExtension
    final ProgrammableCluster cluster = ProgrammableCluster.start(TestNode.PATIENT);

    @Test
    void two_full_outboxes_that_answer_each_other_both_drain() {
        AtomicBoolean isOpen = new AtomicBoolean();
        AtomicInteger receipts = new AtomicInteger();
        Run receipt = run(payer ->
                payer.persist().thenRun(state -> receipts.incrementAndGet()).thenDone());
        for (List<String> pair : List.of(List.of("left", "right"), List.of("right", "left"))) {
            Run credit = run(payee -> payee.send(pair.get(0), List.of(receipt)).thenDone());
            List<Run> messages = new ArrayList<>(List.of(failingUntil(isOpen)));
            messages.addAll(Collections.nCopies(3, credit));
            cluster.run(pair.get(0), payer -> payer.send(pair.get(1), messages).thenDone());
            cluster.run(
                    pair.get(0),
                    payer -> payer.send("dead", Collections.nCopies(OUTBOX_LIMIT - 4, unanswerable()))
                            .thenDone());
        }

        isOpen.set(true);

        cluster.advanceUntil(() -> receipts.get() == 6);
    }

    @Test
    void a_reminder_a_timer_and_a_message_to_itself_can_send_from_a_full_outbox() {
        Run forward =
                run(self -> self.send("full-witness", List.of(new Note("sent"))).thenDone());

        cluster.run("full", self -> {
            self.timers().after("timer", Duration.ZERO, forward);
            return self.send("dead", Collections.nCopies(OUTBOX_LIMIT, unanswerable()))
                    .thenSend(self.self(), forward)
                    .remind("reminder", Duration.ZERO, forward)
                    .thenDone();
        });

        cluster.awaitNotes("full-witness", "sent", "sent", "sent");
    }

    @Test
    void requests_behind_a_blocked_one_keep_their_order() {
        AtomicBoolean isOpen = new AtomicBoolean();
        fill("ordered", failingUntil(isOpen));
        EntityRef<Programmable> entity = cluster.entity("ordered");

        entity.tell(run(self -> {
            return self.note("blocked")
                    .thenSend(self.other("ordered-receiver"), new Note(""))
                    .thenDone();
        }));
        entity.tell(new Note("tell"));
        CompletionStage<Void> once = entity.once("key").ask(new Note("once"), PATIENCE);
        CompletionStage<List<String>> read = entity.ask(new Notes());
        isOpen.set(true);

        assertThat(cluster.kit().await(read)).isEqualTo(List.of("blocked", "tell", "once"));
        cluster.kit().await(once);
    }

    @Test
    void a_query_passes_blocked_asks_which_fail_at_their_timeouts_without_having_run() {
        fill("stalled", unanswerable());
        EntityRef<Programmable> entity = cluster.entity("stalled");
        AtomicInteger runs = new AtomicInteger();
        Run blocked = run(self -> self.note("blocked " + runs.incrementAndGet()).thenDone());
        CompletionStage<Void> asked = entity.ask(blocked, Duration.ofSeconds(5));
        CompletionStage<Void> askedOnce = entity.once("key").ask(blocked, Duration.ofSeconds(20));

        List<String> notes = cluster.kit().await(entity.ask(new Notes(), Duration.ofSeconds(2)));
        cluster.kit().advance(Duration.ofSeconds(20));

        assertThat(notes).isEmpty();
        for (CompletionStage<Void> failed : List.of(asked, askedOnce)) {
            assertThatExceptionOfType(NotOwner.class)
                    .isThrownBy(() -> EntityException.joinAndUnwrap(failed))
                    .withMessageContaining("its outbox has 1001 unanswered messages");
        }
        assertThat(runs).hasValue(0);
    }

    @Test
    void a_write_without_room_is_accepted_once_for_each_class_also_across_restarts() {
        fill("meter", unanswerable());
        EntityRef<Programmable> entity = cluster.entity("meter");
        Programmable.Command flush =
                new Programmable.Command(sendingNote("flushed").script());

        entity.await(flush);
        cluster.run(
                "intruder",
                self -> self.send("meter", List.of(failingUntil(new AtomicBoolean())))
                        .thenDone());
        cluster.advanceUntil(() -> Collections.frequency(Programmable.ACTIVATIONS, "meter") > 1);
        CompletionStage<Void> second = entity.ask(flush, Duration.ofSeconds(5));

        cluster.kit().advance(Duration.ofSeconds(5));

        assertThatExceptionOfType(NotOwner.class).isThrownBy(() -> EntityException.joinAndUnwrap(second));
        assertThat(cluster.notes("meter")).containsExactly("flushed");
    }

    @Test
    void a_blocked_tell_waits_without_a_timeout_while_reads_pass_it_and_writes_time_out() {
        AtomicBoolean isOpen = new AtomicBoolean();
        fill("patient", failingUntil(isOpen));
        EntityRef<Programmable> entity = cluster.entity("patient");
        entity.tell(sendingNote("first"));
        entity.tell(new Note("second"));

        CompletionStage<Void> write = entity.ask(new Note("timed out"), Duration.ofSeconds(5));
        cluster.kit().advance(Duration.ofMinutes(2));
        List<String> whileBlocked = cluster.kit().await(entity.ask(new Notes(), Duration.ofSeconds(5)));
        CompletionStage<List<String>> nextRead = entity.ask(new Notes(), Duration.ofSeconds(5));
        cluster.kit().advance(Duration.ofMillis(50));

        assertThat(whileBlocked).isEmpty();
        assertThat(nextRead).isCompletedWithValue(List.of());
        assertThatExceptionOfType(NotOwner.class).isThrownBy(() -> EntityException.joinAndUnwrap(write));
        isOpen.set(true);
        cluster.kit().advance(Duration.ofMinutes(2));
        cluster.awaitNotes("patient", "first", "second");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_command_that_writes_nothing_does_not_pass_a_blocked_tell(boolean rejects) {
        AtomicBoolean isOpen = new AtomicBoolean();
        fill("shop", failingUntil(isOpen));
        cluster.entity("shop").tell(sendingNote("placed"));
        Run cancel = run(self -> {
            if (self.state().contains("placed")) {
                return self.note("canceled").thenDone();
            }
            return rejects ? self.reject("no such order") : self.done();
        });

        CompletionStage<Void> canceled =
                cluster.entity("shop").ask(new Programmable.Command(cancel.script()), Duration.ofMinutes(4));
        cluster.kit().advance(Duration.ofSeconds(130));
        isOpen.set(true);
        cluster.kit().await(canceled);

        assertThat(cluster.notes("shop")).containsExactly("placed", "canceled");
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "3, false", "3, true"})
    void a_receiver_can_call_back_before_it_replies_while_tells_are_blocked(int nodes, boolean callbackSends) {
        try (ClusterKit kit = ProgrammableCluster.start(TestNode.PATIENT, nodes).kit()) {
            ProgrammableCluster several = new ProgrammableCluster(kit);
            AtomicInteger finished = new AtomicInteger();
            Run coupon = callbackSends
                    ? sendingNote("coupon")
                    : run(campaign -> campaign.note("coupon").thenDone());
            Run job = run(worker -> {
                Waiting<Void> waiting = new Waiting<>();
                Run finish = run(self -> {
                    finished.incrementAndGet();
                    waiting.replyAll(null);
                    return self.done();
                });
                worker.pipe(worker.other("campaign").ask(coupon), none -> finish);
                return worker.replyLater(waiting);
            });
            several.run(
                    "campaign",
                    self -> self.send("dead", Collections.nCopies(OUTBOX_LIMIT - 2, unanswerable()))
                            .thenDone());

            several.run("feeder", feeder -> {
                for (int index = 0; index < 12; index++) {
                    String worker = "worker" + index;
                    feeder.other("campaign")
                            .tell(run(self -> self.send(worker, List.of(job)).thenDone()));
                }
                return feeder.done();
            });

            several.advanceUntil(() -> finished.get() == 12);
        }
    }

    @Test
    void the_ask_of_an_entity_stays_behind_its_own_blocked_tell() {
        AtomicBoolean isOpen = new AtomicBoolean();
        fill("strict", failingUntil(isOpen));

        cluster.run("sender", self -> {
            self.other("strict").tell(sendingNote("told"));
            self.pipe(self.other("strict").ask(new Note("asked"), PATIENCE), none -> new Note("answered"));
            return self.done();
        });
        cluster.kit().advance(Duration.ofMillis(500));
        isOpen.set(true);

        cluster.awaitNotes("strict", "told", "asked");
    }

    @Test
    void tells_wait_in_order_while_too_many_pipes_are_pending_and_asks_are_refused() {
        CompletableFuture<String> service = new CompletableFuture<>();
        List<Integer> started = new ArrayList<>();
        AtomicInteger ended = new AtomicInteger();
        Run end = run(self -> {
            ended.incrementAndGet();
            return self.done();
        });
        List<Integer> numbers =
                IntStream.range(0, MAX_PENDING_PIPES + 200).boxed().toList();
        numbers.forEach(number -> cluster.entity("mailer").tell(run(self -> {
            started.add(number);
            self.pipe(service, any -> end);
            return self.done();
        })));
        cluster.advanceUntil(() -> started.size() == MAX_PENDING_PIPES);
        assertThatExceptionOfType(Overloaded.class).isThrownBy(() -> cluster.notes("mailer"));

        service.complete("sent");

        cluster.advanceUntil(() -> ended.get() == numbers.size());
        assertThat(started).isEqualTo(numbers);
    }

    private static Run sendingNote(String note) {
        return run(self ->
                self.note(note).thenSend(self.other("witness"), new Note("")).thenDone());
    }

    @Test
    void the_queue_survives_a_restart_of_the_entity() {
        AtomicBoolean isOpen = new AtomicBoolean();
        fill("restarted", failingUntil(isOpen));
        EntityRef<Programmable> entity = cluster.entity("restarted");
        entity.tell(run(self -> self.note("first")
                .thenSend(self.other("restarted-receiver"), new Note(""))
                .thenDone()));
        entity.tell(new Note("second"));

        cluster.run(
                "intruder",
                self -> self.send("restarted", List.of(failingUntil(isOpen))).thenDone());
        cluster.advanceUntil(() -> Collections.frequency(Programmable.ACTIVATIONS, "restarted") > 1);
        isOpen.set(true);

        cluster.awaitNotes("restarted", "first", "second");
    }

    @Test
    void a_blocked_handler_runs_only_once_there_is_room() {
        AtomicBoolean isOpen = new AtomicBoolean();
        AtomicInteger charges = new AtomicInteger();
        fill("paying", failingUntil(isOpen));
        Run pay = run(self -> {
            self.pipe(new CompletableFuture<String>(), Note::new);
            return self.note("charge " + charges.incrementAndGet())
                    .thenSend(self.other("paying-receiver"), new Note(""))
                    .thenDone();
        });

        cluster.entity("paying").tell(new Note("first"));
        cluster.entity("paying").tell(pay);
        cluster.entity("paying").tell(pay);
        CompletionStage<Void> asked = cluster.entity("paying").ask(pay);
        cluster.kit().advance(Duration.ofMillis(500));
        int chargesWhileFull = charges.get();
        isOpen.set(true);
        cluster.kit().await(asked);

        assertThat(chargesWhileFull).isZero();
        cluster.awaitNotes("paying", "first", "charge 1", "charge 2", "charge 3");
    }

    @Test
    void a_throttled_message_whose_handler_starts_outside_work_runs_once() {
        AtomicInteger charges = new AtomicInteger();
        cluster.run(
                "flooded",
                self -> self.send("dead", Collections.nCopies(4 * OUTBOX_LIMIT, unanswerable()))
                        .thenDone());
        Run pay = run(self -> {
            self.pipe(new CompletableFuture<String>(), Note::new);
            return self.note("charge " + charges.incrementAndGet())
                    .thenSend(self.other("dead"), new Note(""))
                    .thenDone();
        });

        cluster.run(
                "payer", self -> self.send("flooded", List.of(pay, pay, pay)).thenDone());
        cluster.kit().advance(Duration.ofMillis(500));

        assertThat(charges).hasValue(1);
        cluster.awaitNotes("flooded", "charge 1", "charge 2", "charge 3");
    }

    /**
     * Fills an outbox with a {@link Run}, one message past its limit. Only one message can ever be delivered, and that
     * makes room for one more write.
     */
    private void fill(String id, Run first) {
        cluster.run(
                id,
                self -> self.send("dead", Collections.nCopies(OUTBOX_LIMIT, unanswerable()))
                        .thenDone());
        cluster.run(id, self -> self.send(id + "-receiver", List.of(first)).thenDone());
    }

    private static Run unanswerable() {
        return run(receiver -> receiver.replyLater(new Waiting<>()));
    }
}
