package dev.muster.entities.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.JournalEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryLimitTest {
    private final InMemoryStore memory = new InMemoryStore(() -> Instant.EPOCH, new InMemoryStore.Conflicts() {
        @Override
        public RuntimeException fenced(String persistenceId, long heldEpoch, long storedEpoch) {
            throw new AssertionError("there is only one writer");
        }

        @Override
        public RuntimeException wrongRevision(String persistenceId, long revision, long storedRevision) {
            throw new AssertionError("there is only one writer");
        }
    });

    @Test
    void the_list_of_a_shard_does_not_wait_for_the_recoveries_of_entities() {
        memory.openJournal("a")
                .append(List.of(new JournalEntry(1, "event", 0, "writer")))
                .join();
        SystemStore store = new SystemStore(
                memory,
                new StoreLimits(1, Duration.ZERO, Duration.ZERO, Duration.ZERO),
                Platform.Real.INSTANCE,
                Runnable::run);

        assertThat(store.openJournal("a").loadSnapshot()).isCompleted();

        assertThat(store.openJournal("b").loadSnapshot()).isNotDone();
        assertThat(store.openBookkeepingJournal("list").loadSnapshot()).isCompleted();
    }
}
