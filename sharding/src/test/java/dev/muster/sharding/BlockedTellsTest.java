package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Notes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One entity's blocked tells have filled their share of the memory budget. */
@Tag("real-time")
@Tag("extended")
class BlockedTellsTest {
    private static final int BUDGET_BYTES = 1 << 20;
    private static final Note LARGE = new Note("x".repeat(10_000));

    private static ProgrammableNode node;
    private static MemoryBudget budget;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        node = ProgrammableNode.on(
                TestNode.start(
                        snapshots,
                        Map.of(
                                "muster.memory-budget",
                                BUDGET_BYTES,
                                "pekko.coordinated-shutdown.phases.muster-leave.timeout",
                                "2s")),
                TestNode.PATIENT);
        budget = MemoryBudget.of(node.kit().system());
        node.entity("full").await(new Note("stored"));
        node.fillOutbox("full", run(bank -> bank.replyLater(new Waiting<>())));
        node.entity("full").tell(run(self -> self.done()));
        patiently().until(() -> budget.usedBytes(MemoryUse.WAITING_TELLS) > 0);
        patiently().until(() -> !tryTell() && budget.usedBytes(MemoryUse.WAITING_TELLS) > BUDGET_BYTES / 5);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void the_entity_stays_readable() {
        assertThat(node.entity("full").ask(new Notes(), Duration.ofSeconds(4)))
                .succeedsWithin(ProgrammableNode.PATIENCE)
                .isEqualTo(List.of("stored"));
    }

    @Test
    void other_entities_of_its_type_accept_tells() {
        node.entity("other").tell(LARGE);

        node.awaitNotes("other", LARGE.text());
    }

    @Test
    void a_handler_whose_tell_has_no_room_fails_before_its_write() {
        AtomicInteger committed = new AtomicInteger();

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> {
                    while (committed.get() < BUDGET_BYTES / LARGE.text().length()) {
                        node.run("sender", self -> {
                            self.other("full").tell(LARGE);
                            return self.note("told").thenDone();
                        });
                        committed.incrementAndGet();
                    }
                })
                .withMessageContaining("Overloaded");

        patiently().ignoreExceptions().until(() -> node.notes("sender").size() == committed.get());
        assertThat(budget.usedBytes(MemoryUse.WAITING_TELLS)).isLessThan(BUDGET_BYTES / 2);
    }

    private static boolean tryTell() {
        try {
            node.entity("full").tell(LARGE);
            return true;
        } catch (Overloaded full) {
            return false;
        }
    }
}
