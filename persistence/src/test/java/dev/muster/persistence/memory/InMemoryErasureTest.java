package dev.muster.persistence.memory;

import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.persistence.reading.JournalGenerations;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

class InMemoryErasureTest {
    private static final List<String> SLOTS = JournalGenerations.snapshotIdsOf("Person|a|b");

    private final InMemoryStore store = new InMemoryStore(InstantSource.system(), InMemoryConnection.CONFLICTS);
    private final Journal journal = store.openJournal(SLOTS.get(0));

    @Test
    void an_erasure_removes_the_snapshots_of_both_slots() {
        write(3);
        saveSnapshots(3);

        journal.deleteTo(SPAN).join();

        assertThat(snapshots()).isEmpty();
    }

    @Test
    void only_snapshots_of_the_next_generation_are_saved_after_an_erasure() {
        write(3);
        journal.deleteTo(SPAN).join();

        saveSnapshots(3);
        assertThat(snapshots()).isEmpty();

        saveSnapshots(SPAN);
        assertThat(snapshots()).hasSize(2);
    }

    @Test
    void a_deletion_up_to_a_stored_entry_at_a_generation_end_is_no_erasure() {
        write(SPAN);
        saveSnapshots(SPAN - 1);

        journal.deleteTo(SPAN).join();

        assertThat(snapshots()).hasSize(2);
    }

    private void write(long sequenceNr) {
        journal.append(List.of(new JournalEntry(sequenceNr, "event", 0, "writer")))
                .join();
    }

    private void saveSnapshots(long sequenceNr) {
        SLOTS.forEach(id -> store.saveSnapshot(new Snapshot(id, sequenceNr, 0, "state", null))
                .join());
    }

    private List<Snapshot> snapshots() {
        return SLOTS.stream()
                .flatMap(id -> store.loadSnapshot(id, SnapshotRange.ALL).join().stream())
                .toList();
    }
}
