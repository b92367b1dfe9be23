package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Notes;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("extended")
class PipeBlockingTest {
    private static ProgrammableNode node;

    private final Barrier database = new Barrier();

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = ProgrammableNode.start(snapshots, TestNode.PATIENT);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void release() {
        database.close();
    }

    @Test
    @Tag("real-time")
    void the_entity_serves_requests_while_its_work_blocks() {
        node.run("busy", this::loadFromDatabase);
        database.awaitArrivals(1);

        node.entity("busy").await(new Note("meanwhile"));
        database.close();

        node.awaitNotes("busy", "meanwhile", "loaded");
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void calls_beyond_the_number_of_threads_all_complete() {
        IntStream.range(0, 200).forEach(i -> node.entity("many" + i).tell(run(this::loadFromDatabase)));
        database.awaitArrivals(128);

        database.close();

        IntStream.range(0, 200).forEach(i -> node.awaitNotes("many" + i, "loaded"));
    }

    @Test
    @Tag("real-time")
    void the_work_starts_after_the_commit_and_may_await_its_own_entity() {
        node.run("committed", entity -> {
            EntityRef<Programmable> self = entity.self();
            entity.pipeBlocking(() -> self.await(new Notes()), notes -> new Note("saw " + notes));
            return entity.note("stored").thenDone();
        });

        node.awaitNotes("committed", "stored", "saw [stored]");
    }

    @Test
    void the_work_does_not_run_if_the_handler_throws() {
        AtomicInteger calls = new AtomicInteger();
        EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "a");

        assertThatThrownBy(() -> kit.ask(run(entity -> {
                    entity.pipeBlocking(() -> new Note("call " + calls.incrementAndGet()));
                    throw new IllegalStateException("changed its mind");
                })))
                .isInstanceOf(EntityFailed.class);

        assertThat(calls).hasValue(0);
    }

    @Test
    @Tag("real-time")
    void anything_that_the_work_throws_reaches_the_failure_function() {
        for (Throwable thrown : List.of(new SQLException("deadlock"), new AssertionError("deadlock"))) {
            String id = thrown.getClass().getSimpleName();

            node.run(id, entity -> {
                entity.<String>pipeBlocking(
                        () -> Scripted.raise(thrown), Note::new, failure -> new Note(failure.toString()));
                return entity.done();
            });

            node.awaitNotes(id, thrown.toString());
        }
    }

    @Test
    @Tag("real-time")
    void work_that_returns_no_request_restarts_the_entity() {
        long failuresBefore = node.sharding().counters().failures();

        node.run("null", entity -> {
            entity.pipeBlocking(() -> null);
            return entity.note("kept").thenDone();
        });

        patiently().until(() -> node.sharding().counters().failures() > failuresBefore);
        assertThat(node.notes("null")).containsExactly("kept");
    }

    @Test
    void the_failure_of_work_that_returns_no_request_names_the_cause() {
        EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "a");

        assertThatThrownBy(() -> kit.ask(run(entity -> {
                    entity.pipeBlocking(() -> null);
                    return entity.done();
                })))
                .hasMessageContaining("a pipe must produce a request, produced null");
    }

    @Test
    @Tag("real-time")
    void the_result_does_not_reach_an_entity_that_was_erased_meanwhile() {
        node.run("erased", this::loadFromDatabase);
        database.awaitArrivals(1);
        // The pipe is dropped as soon as the erased entity stops, unless the next request arrives before that.
        long droppedBefore = node.sharding().counters().deliveries().undelivered();
        node.entity("erased").await(new Programmable.Erase());
        node.entity("erased").await(new Note("new life"));

        database.close();

        patiently().until(() -> node.sharding().counters().deliveries().undelivered() > droppedBefore);
        assertThat(node.notes("erased")).containsExactly("new life");
    }

    @Test
    @Tag("real-time")
    void the_work_logs_with_the_id_of_its_entity() {
        try (CapturedLog log = new CapturedLog()) {
            node.run("logging", entity -> {
                entity.pipeBlocking(() -> {
                    LoggerFactory.getLogger(PipeBlockingTest.class).warn("querying");
                    return new Note("loaded");
                });
                return entity.done();
            });
            node.awaitNotes("logging", "loaded");

            assertThat(log.containing("querying").get(0).getMDCPropertyMap()).containsEntry("entityId", "logging");
        }
    }

    @Test
    @Tag("real-time")
    void stopping_the_node_interrupts_the_work(@TempDir Path snapshots) {
        try (ProgrammableNode stopping = ProgrammableNode.start(snapshots, TestNode.PATIENT)) {
            stopping.run("busy", this::loadFromDatabase);
            database.awaitArrivals(1);
        }

        patiently().until(() -> database.interrupts() == 1);
    }

    @Test
    void an_entity_kit_runs_the_work_within_the_same_call() {
        EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "a");
        database.close();

        kit.ask(run(this::loadFromDatabase));

        assertThat(kit.state()).isEqualTo(List.of("loaded"));
    }

    private Effect<Void> loadFromDatabase(Programmable entity) {
        entity.pipeBlocking(() -> {
            database.block();
            return new Note("loaded");
        });
        return entity.done();
    }
}
