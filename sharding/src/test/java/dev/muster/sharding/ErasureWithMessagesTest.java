package dev.muster.sharding;

import static dev.muster.sharding.Programmable.failingUntil;
import static dev.muster.sharding.Programmable.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Programmable.Erase;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code forget()} combined with stored messages, reply handlers, reminders and remembered entities. */
class ErasureWithMessagesTest {
    @RegisterExtension
    final ProgrammableCluster cluster = ProgrammableCluster.start(TestNode.PATIENT.withRemember(Remember.ENTITIES));

    enum Call {
        ASK,
        TELL,
        ONCE
    }

    @ParameterizedTest
    @EnumSource
    void a_request_sent_after_an_erasure_reaches_the_new_entity(Call call) {
        String id = "closed-" + call;
        cluster.run(
                id + "-payer", payer -> payer.send(id, List.of(new Note("old"))).thenDone());
        cluster.awaitNotes(id, "old");
        EntityRef<Programmable> entity = cluster.entity(id);

        CompletionStage<Void> erased = switch (call) {
            case ASK -> entity.ask(new Erase());
            case ONCE -> entity.once("key").ask(new Erase());
            case TELL -> {
                entity.tell(new Erase());
                yield CompletableFuture.completedFuture(null);
            }
        };
        entity.await(new Note("new"));

        cluster.kit().await(erased);
        assertThat(cluster.notes(id)).containsExactly("new");
    }

    @Test
    void an_old_pipe_result_does_not_reach_the_entity_that_a_queued_request_has_started() {
        try (ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Diary.class, Diary::new), 1)) {
            EntityRef<Diary> diary = app.entity(Diary.class, "d");
            Diary.LETTER.set(new CompletableFuture<>());
            diary.await(new Diary.AwaitLetter());
            diary.tell(new Diary.Burn());
            diary.await(new Diary.Read());

            Diary.LETTER.get().complete("of an old friend");
            app.settle();

            assertThat(diary.await(new Diary.Burn()).texts()).isEmpty();
        }
    }

    @Test
    void a_stored_message_sent_after_an_erasure_reaches_the_new_entity() {
        AtomicBoolean isOpen = new AtomicBoolean();
        AtomicInteger attempts = new AtomicInteger();
        // The payer cannot settle its message, which keeps it in the tombstone.
        Run unsettled = run(receiver -> receiver.note("old").thenDone())
                .whenAnswered(payer -> isOpen.get() ? payer.done() : null);
        cluster.run(
                "mixed-payer", payer -> payer.send("mixed", List.of(unsettled)).thenDone());
        cluster.awaitNotes("mixed", "old");
        cluster.entity("mixed").tell(run(self -> {
            attempts.incrementAndGet();
            return self.erase();
        }));
        cluster.advanceUntil(() -> attempts.get() > 0);

        cluster.run(
                "mixed-closer",
                closer -> closer.send("mixed", List.of(new Note("new"))).thenDone());
        isOpen.set(true);

        cluster.awaitNotes("mixed", "new");
    }

    @Test
    void a_reply_handler_erases_its_entity() {
        cluster.run(
                "reply",
                self -> self.note("old")
                        .thenSend(self.other("bank"), acknowledged().whenAnswered(Programmable::erase))
                        .thenDone());

        cluster.awaitNotes("reply");
    }

    @Test
    void the_messages_behind_a_reply_that_erases_are_delivered() {
        cluster.run(
                "behind",
                self -> self.note("old")
                        .thenSend(self.other("behind-bank"), acknowledged().whenAnswered(Programmable::erase))
                        .thenSend(self.other("behind-bank"), new Note("statement"))
                        .thenDone());

        cluster.awaitNotes("behind");
        cluster.awaitNotes("behind-bank", "statement");
    }

    @Test
    void two_reply_handlers_that_erase_do_not_wait_for_each_other() {
        cluster.run(
                "twice",
                self -> self.note("old")
                        .thenSend(self.other("bank-1"), acknowledged().whenAnswered(Programmable::erase))
                        .thenSend(self.other("bank-2"), acknowledged().whenAnswered(Programmable::erase))
                        .thenDone());

        cluster.awaitNotes("twice");
    }

    @Test
    void a_message_to_itself_erases_the_entity() {
        cluster.run(
                "self",
                self -> self.note("old")
                        .thenSend(self.self(), new Note("older"))
                        .thenSend(self.self(), new Erase())
                        .thenDone());

        cluster.awaitNotes("self");
    }

    @Test
    void a_message_to_itself_behind_its_erasure_reaches_the_new_entity() {
        cluster.run(
                "knot",
                self -> self.send("knot", List.of(new Erase(), new Note("later")))
                        .thenDone());

        cluster.awaitNotes("knot", "later");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void entities_can_erase_each_other_in_a_cycle(int size) {
        AtomicBoolean isOpen = new AtomicBoolean();
        List<String> ring = IntStream.range(0, size)
                .mapToObj(index -> "ring-" + size + "-" + index)
                .toList();
        for (String id : ring) {
            String next = ring.get((ring.indexOf(id) + 1) % size);
            cluster.run(
                    id,
                    self -> self.note("old")
                            .thenSend(self.other(next), failingUntil(isOpen))
                            .thenSend(self.other(next), new Erase())
                            .thenDone());
        }

        isOpen.set(true);

        cluster.kit().settle();
        assertThat(ring).allMatch(id -> cluster.notes(id).isEmpty());
    }

    @Test
    void a_receiver_that_queries_an_erased_sender_does_not_activate_it() {
        cluster.run(
                "gone", self -> self.send("survivor", List.of(new Note("paid"))).thenDone());
        cluster.entity("gone").await(new Erase());

        cluster.entity("survivor").await(new Erase());

        assertThat(Programmable.ACTIVATIONS).containsOnlyOnce("gone");
    }

    private static Run acknowledged() {
        return run(receiver -> receiver.done());
    }
}
