package dev.muster.entities.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Snapshot;
import dev.muster.simulation.store.StubStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.Test;

class SavesInFlightTest {
    private final List<CompletableFuture<Boolean>> saves = new ArrayList<>();
    private final SystemStore system = SystemStores.of(new StubStore() {
        @Override
        public Journal openJournal(String persistenceId) {
            return null;
        }

        @Override
        public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
            saves.add(new CompletableFuture<>());
            return saves.get(saves.size() - 1);
        }
    });

    @Test
    void an_erasure_can_wait_for_the_saves_of_earlier_instances_whatever_their_outcome() {
        Object unused = system.openJournal("T|a").saveSnapshot(new SnapshotMetadata("T|a", 1, 0), "state");
        unused = system.openJournal("T|a").saveSnapshot(new SnapshotMetadata("T#2|a", 2, 0), "state");

        CompletableFuture<?> ended = system.openJournal("T|a").whenSavesEnded();
        saves.get(1).completeExceptionally(new IllegalStateException("locked"));
        assertThat(ended).isNotDone();
        saves.get(0).complete(true);

        assertThat(ended).isCompleted();
    }
}
