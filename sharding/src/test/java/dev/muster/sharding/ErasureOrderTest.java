package dev.muster.sharding;

import static dev.muster.sharding.Programmable.failingUntil;
import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableCluster.OUTBOX_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.reference.EntityGateway;
import dev.muster.sharding.Programmable.Erase;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import dev.muster.sharding.testkit.simulation.HandOffs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An erasure that has to wait never removes the write of a later request. */
class ErasureOrderTest {
    private static final Duration SETTLING_TIME = Duration.ofMinutes(3);

    @RegisterExtension
    final ProgrammableCluster cluster = ProgrammableCluster.start(TestNode.PATIENT);

    private final AtomicBoolean isOpen = new AtomicBoolean();

    /** What happens between the first attempt of the erasure and the write. */
    enum Interruption {
        NONE,
        MOVE,
        RESTART
    }

    @ParameterizedTest
    @EnumSource
    void the_sender_of_an_overtaken_erasing_message_gets_a_rejection(Interruption interruption) {
        blockErasure();
        cluster.run("closer", self -> self.send("account", List.of(new Erase())).thenDone());

        depositAfter(interruption);

        assertThat(cluster.notes("account")).containsExactly("opened", "deposit");
        assertThat(cluster.notes("closer")).singleElement().asString().contains("was not erased");
    }

    @ParameterizedTest
    @EnumSource
    void an_overtaken_erasing_reminder_is_counted_as_rejected(Interruption interruption) {
        blockErasure();
        cluster.run(
                "account",
                self -> self.persist().remind("end", Duration.ZERO, new Erase()).thenDone());
        long rejectionsBefore = unhandledRejections();

        depositAfter(interruption);

        assertThat(cluster.notes("account")).containsExactly("opened", "deposit");
        assertThat(unhandledRejections()).isEqualTo(rejectionsBefore + 1);
    }

    @ParameterizedTest
    @EnumSource
    void an_overtaken_reply_handler_does_not_erase(Interruption interruption) {
        blockErasure();
        Run farewell = run(Programmable::done).whenAnswered(Programmable::erase);
        cluster.run("account", self -> self.send("witness", List.of(farewell)).thenDone());

        depositAfter(interruption);

        assertThat(cluster.notes("account")).containsExactly("opened", "deposit");
    }

    @ParameterizedTest
    @EnumSource
    void an_overtaken_erasure_by_the_entitys_own_work_is_counted_as_rejected(Programmable.OwnWork source) {
        blockErasure();
        cluster.run("account", self -> self.requestAsOwnWork(source, new Erase()));
        long rejectionsBefore = unhandledRejections();

        depositAfter(Interruption.NONE);

        assertThat(cluster.notes("account")).containsExactly("opened", "deposit");
        assertThat(unhandledRejections()).isEqualTo(rejectionsBefore + 1);

        cluster.run("account", self -> self.requestAsOwnWork(source, new Erase()));
        cluster.awaitNotes("account");
    }

    @ParameterizedTest
    @EnumSource(names = {"MOVE", "RESTART"})
    void the_erasing_result_of_a_pipe_keeps_its_position(Interruption interruption) {
        blockErasure();
        cluster.run("account", self -> self.requestAsOwnWork(Programmable.OwnWork.PIPE, new Erase()));
        cluster.kit().advance(Duration.ofSeconds(2));
        cluster.run(
                "payer",
                self -> self.send("account", List.of(new Note("deposit"))).thenDone());
        cluster.kit().advance(Duration.ofMillis(50));

        interrupt(interruption);
        unblock();

        assertThat(cluster.notes("account")).containsExactly("opened", "deposit");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_reminder_or_a_timer_erases_after_the_messages_that_it_has_waited_for(boolean isTimer) {
        blockErasure();
        cluster.run(
                "account",
                self -> isTimer
                        ? self.requestAsOwnWork(Programmable.OwnWork.TIMER, new Erase())
                        : self.persist()
                                .remind("end", Duration.ZERO, new Erase())
                                .thenDone());
        cluster.kit().advance(Duration.ofSeconds(2));

        cluster.run(
                "page", self -> self.send("account", List.of(new Note("click"))).thenDone());
        cluster.awaitNotes("account", "opened", "click");
        unblock();

        assertThat(cluster.notes("account")).isEmpty();
    }

    @Test
    void a_timer_that_replaces_an_overtaken_one_erases() {
        blockErasure();
        cluster.run("account", self -> self.requestAsOwnWork(Programmable.OwnWork.TIMER, new Erase()));
        cluster.kit().advance(Duration.ofSeconds(2));

        cluster.run("account", self -> {
            self.requestAsOwnWork(Programmable.OwnWork.TIMER, new Erase());
            return self.note("deposit").thenDone();
        });
        unblock();

        assertThat(cluster.notes("account")).isEmpty();
    }

    @Test
    void writes_wait_behind_an_erasing_message_that_is_being_confirmed() {
        cluster.entity("account").await(new Note("opened"));
        AtomicBoolean hasArrived = new AtomicBoolean();
        Run erase = run(self -> {
            if (!hasArrived.getAndSet(true)) {
                cluster.kit().cluster().submit(() -> cluster.entity("account").tell(new Note("deposit")));
            }
            return self.erase();
        });

        cluster.run("closer", self -> self.send("account", List.of(erase)).thenDone());

        cluster.awaitNotes("account", "deposit");
    }

    @Test
    void a_refused_erasure_can_be_requested_again() {
        blockErasure();
        cluster.run("closer", self -> self.send("account", List.of(new Erase())).thenDone());
        depositAfter(Interruption.NONE);

        cluster.run("closer", self -> self.send("account", List.of(new Erase())).thenDone());

        cluster.awaitNotes("account");
    }

    @Test
    void reads_and_reply_handlers_do_not_overtake_an_erasure() {
        Run slow =
                failingUntil(isOpen).whenAnswered(self -> self.note("answered").thenDone());
        cluster.run(
                "account",
                self -> self.note("opened").thenSend(self.other("slow"), slow).thenDone());
        cluster.run("closer", self -> self.send("account", List.of(new Erase())).thenDone());
        cluster.kit().advance(Duration.ofSeconds(1));

        assertThat(cluster.notes("account")).containsExactly("opened");
        unblock();

        assertThat(cluster.notes("account")).isEmpty();
        assertThat(cluster.notes("closer")).isEmpty();
    }

    @Test
    void a_queued_erasure_that_was_overtaken_before_a_move_is_refused_after_it() {
        blockTell();
        CompletionStage<Void> erasure = cluster.entity("account").ask(new Erase(), Duration.ofMinutes(5));
        cluster.kit().advance(Duration.ofMillis(100));
        cluster.run(
                "payer",
                self -> self.send("account", List.of(new Note("deposit"))).thenDone());
        cluster.kit().advance(Duration.ofMillis(500));

        interrupt(Interruption.MOVE);
        unblock();

        assertThat(cluster.notes("account")).containsExactly("deposit", "blocked");
        assertThatExceptionOfType(NotOwner.class)
                .isThrownBy(() -> EntityException.joinAndUnwrap(erasure))
                .withMessageContaining("was not erased");
    }

    @Test
    void a_queued_erasure_follows_earlier_writes_through_moves() {
        blockTell();
        cluster.entity("account").tell(new Note("twin"));
        cluster.entity("account").tell(new Note("twin"));
        cluster.entity("account").tell(new Erase());
        cluster.entity("account").tell(new Note("twin"));
        cluster.kit().advance(Duration.ofMillis(100));

        interrupt(Interruption.MOVE);
        interrupt(Interruption.MOVE);
        unblock();

        assertThat(cluster.notes("account")).containsExactly("twin");
    }

    private void blockErasure() {
        cluster.run(
                "account",
                self -> self.note("opened")
                        .thenSend(self.other("slow"), failingUntil(isOpen))
                        .thenDone());
    }

    /** Fills the outbox, and sends a tell that needs room in it. */
    private void blockTell() {
        List<Request<Programmable, ?>> messages = new ArrayList<>(List.of(failingUntil(isOpen)));
        messages.addAll(Collections.nCopies(OUTBOX_LIMIT - 1, run(Programmable::done)));
        cluster.run("account", self -> self.send("slow", messages).thenDone());
        cluster.entity("account")
                .tell(run(self -> self.note("blocked")
                        .thenSend(self.other("witness"), new Note(""))
                        .thenDone()));
    }

    private void depositAfter(Interruption interruption) {
        cluster.kit().advance(Duration.ofSeconds(1));
        interrupt(interruption);
        cluster.entity("account").await(new Note("deposit"));
        unblock();
    }

    private void interrupt(Interruption interruption) {
        if (interruption == Interruption.RESTART) {
            cluster.kit().restart();
        } else if (interruption == Interruption.MOVE) {
            int before = Collections.frequency(Programmable.PASSIVATIONS, "account");
            HandOffs.start(cluster.kit().cluster(), "Programmable", "account");
            cluster.advanceUntil(() -> Collections.frequency(Programmable.PASSIVATIONS, "account") > before);
            cluster.kit().advance(Duration.ofSeconds(1));
        }
    }

    private void unblock() {
        isOpen.set(true);
        cluster.kit().advance(SETTLING_TIME);
    }

    private long unhandledRejections() {
        EntityGateway gateway = cluster.kit().cluster().testNode().gateway("Programmable");
        return gateway.counters().unhandledRejections.sum();
    }
}
