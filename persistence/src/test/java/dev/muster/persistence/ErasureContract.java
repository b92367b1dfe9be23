package dev.muster.persistence;

import static dev.muster.persistence.EnvelopeStubSerializer.Entry.BOOKKEEPING;
import static dev.muster.persistence.EnvelopeStubSerializer.Entry.EVENT;
import static dev.muster.persistence.StoreWriter.await;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.Erasures;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests what every Muster store removes, keeps and refuses when a journal is erased. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ErasureContract {
    private ActorSystem system;
    private DatabaseStore store;
    private String type;
    private StoreWriter entity;
    private String firstSlot;
    private String secondSlot;

    /** Returns the configuration that selects the store under test. */
    protected abstract Config config();

    protected abstract DatabaseStore storeOf(ActorSystem system);

    @BeforeAll
    void start() {
        system = PluginFixture.start(config());
        store = storeOf(system);
    }

    @AfterAll
    void stop() {
        PluginFixture.stop(system);
    }

    @BeforeEach
    void activate_an_entity() {
        type = "Type" + UUID.randomUUID();
        entity = new StoreWriter(store, type + "|a");
        firstSlot = JournalGenerations.snapshotIdsOf(entity.id()).get(0);
        secondSlot = JournalGenerations.snapshotIdsOf(entity.id()).get(1);
    }

    @Test
    void removes_the_entries_and_the_snapshots_of_both_slots() {
        entity.append(EVENT, BOOKKEEPING, EVENT, BOOKKEEPING);
        saveSnapshot(firstSlot, 1);
        saveSnapshot(firstSlot, 4);
        saveSnapshot(secondSlot, 3);

        entity.erase();

        assertThat(entity.lastSequenceNr()).isEqualTo(SPAN);
        assertThat(entries(entity)).isEmpty();
        assertThat(snapshots(firstSlot)).isEmpty();
        assertThat(snapshots(secondSlot)).isEmpty();
    }

    @Test
    void removes_the_snapshot_of_a_journal_whose_entries_were_all_deleted_before() {
        entity.write(3);
        saveSnapshot(firstSlot, 3);
        entity.deleteTo(3);

        entity.erase();

        assertThat(entity.lastSequenceNr()).isEqualTo(SPAN);
        assertThat(snapshots(firstSlot)).isEmpty();
    }

    @Test
    void ends_the_generation_of_a_journal_without_entries() {
        entity.erase();

        assertThat(entity.lastSequenceNr()).isEqualTo(SPAN);
        assertThat(store.journalOf(entity.id()).acquireFence(1).join()).isEqualTo(SPAN);
        assertThat(entries(entity)).isEmpty();
    }

    @Test
    void erases_a_patch_log_like_any_other_journal() {
        StoreWriter patches = new StoreWriter(store, "$patches|" + entity.id());
        patches.write(3);
        saveSnapshot(patches.id(), 2);

        patches.erase();

        assertThat(entries(patches)).isEmpty();
        assertThat(snapshots(patches.id())).isEmpty();
    }

    @Test
    void removes_many_entries() {
        for (int write = 0; write < 25; write++) {
            entity.write(100);
        }
        saveSnapshot(firstSlot, 2400);

        entity.erase();

        assertThat(entries(entity)).isEmpty();
        assertThat(snapshots(firstSlot)).isEmpty();
        assertThat(unfinished()).doesNotContain(entity.id());
    }

    @Test
    void leaves_other_entities_alone() {
        StoreWriter neighbor = new StoreWriter(store, entity.id() + "a");
        neighbor.write(2);
        saveSnapshot(neighbor.id(), 2);
        entity.write(2);

        entity.erase();
        saveSnapshot(neighbor.id(), 1);

        assertThat(entries(neighbor)).containsExactly(1L, 2L);
        assertThat(snapshots(neighbor.id())).containsExactly(1L, 2L);
    }

    @Test
    void drops_a_late_snapshot_of_the_erased_generation() {
        entity.write(3);
        entity.erase();

        saveSnapshot(firstSlot, 3);
        saveSnapshot(secondSlot, 3);

        assertThat(snapshots(firstSlot)).isEmpty();
        assertThat(snapshots(secondSlot)).isEmpty();
    }

    @Test
    void drops_a_late_snapshot_after_the_next_generation_has_deleted_entries() {
        entity.write(3);
        entity.erase();
        entity.write(3);
        saveSnapshot(firstSlot, SPAN + 2);
        entity.deleteTo(SPAN + 2);

        saveSnapshot(firstSlot, 3);
        saveSnapshot(secondSlot, 3);

        assertThat(snapshots(firstSlot)).containsExactly(SPAN + 2);
        assertThat(snapshots(secondSlot)).isEmpty();
    }

    @Test
    void keeps_no_snapshot_that_is_saved_during_the_erasure() {
        for (int round = 0; round < 10; round++) {
            entity.write(2);
            long last = entity.lastSequenceNr();

            CompletableFuture<?> before = store.saveSnapshot(snapshot(firstSlot, last));
            CompletableFuture<?> erasure = entity.journal().deleteTo((round + 1) * SPAN);
            CompletableFuture<?> after = store.saveSnapshot(snapshot(secondSlot, last));
            await(CompletableFuture.allOf(before, erasure, after));

            assertThat(snapshots(firstSlot)).as("round %d", round).isEmpty();
            assertThat(snapshots(secondSlot)).as("round %d", round).isEmpty();
            entity.recover();
        }
    }

    @Test
    void refuses_a_late_write_of_the_erasing_activation() {
        entity.write(3);
        entity.deleteTo(SPAN);

        assertThatThrownBy(() -> entity.write(1)).isInstanceOf(CompletionException.class);

        assertThat(entries(entity)).isEmpty();
    }

    @Test
    void refuses_a_late_write_of_a_former_owner() {
        entity.write(3);
        Journal former = entity.journal();
        entity.recover();
        entity.erase();

        CompletableFuture<?> late = former.append(List.of(new JournalEntry(4, "late", 0, "former")));

        assertThatThrownBy(() -> await(late)).hasCauseInstanceOf(FencedException.class);
        assertThat(entries(entity)).isEmpty();
    }

    @Test
    void a_former_owner_cannot_erase() {
        entity.write(3);
        saveSnapshot(firstSlot, 2);
        Journal former = entity.journal();
        entity.recover();

        assertThatThrownBy(() -> await(former.deleteTo(SPAN))).hasCauseInstanceOf(FencedException.class);
        await(store.erasures().listUnfinished(1000))
                .forEach(listed -> await(store.erasures().finish(listed)));

        assertThat(entries(entity)).containsExactly(1L, 2L, 3L);
        assertThat(snapshots(firstSlot)).containsExactly(2L);
    }

    @Test
    void finishing_again_leaves_the_next_generation_untouched() {
        startSecondGeneration();

        await(store.erasures().finish(new Erasures.Unfinished(entity.id(), SPAN, Instant.now())));

        assertSecondGenerationIsWhole();
    }

    @Test
    void a_sweep_leaves_the_next_generation_untouched() {
        startSecondGeneration();

        sweep();

        assertSecondGenerationIsWhole();
    }

    @Test
    void erases_each_generation_in_turn() {
        startSecondGeneration();

        entity.erase();
        saveSnapshot(firstSlot, SPAN + 1);

        assertThat(entity.lastSequenceNr()).isEqualTo(2 * SPAN);
        assertThat(entries(entity)).isEmpty();
        assertThat(snapshots(firstSlot)).isEmpty();
        assertThat(snapshots(secondSlot)).isEmpty();
    }

    @Test
    void a_deletion_up_to_a_stored_entry_at_a_generation_end_is_no_erasure() {
        entity.skipTo(SPAN - 2);
        entity.write(2);
        saveSnapshot(firstSlot, SPAN - 1);
        saveSnapshot(firstSlot, SPAN);

        entity.deleteTo(SPAN);

        assertThat(snapshots(firstSlot)).containsExactly(SPAN - 1, SPAN);
        assertThat(unfinished()).doesNotContain(entity.id());
    }

    @Test
    void a_sweep_keeps_the_snapshot_that_replaces_the_entries_up_to_a_generation_end() {
        entity.skipTo(SPAN - 2);
        entity.write(3);
        saveSnapshot(firstSlot, SPAN);
        entity.deleteTo(SPAN);

        sweep();

        assertThat(snapshots(firstSlot)).containsExactly(SPAN);
        assertThat(entries(entity)).containsExactly(SPAN + 1);
    }

    @Test
    void a_journal_that_grows_past_a_generation_end_keeps_its_earlier_snapshots() {
        entity.skipTo(SPAN - 3);
        entity.write(5);
        saveSnapshot(firstSlot, SPAN - 2);

        saveSnapshot(secondSlot, SPAN - 1);
        sweep();

        assertThat(snapshots(firstSlot)).containsExactly(SPAN - 2);
        assertThat(snapshots(secondSlot)).containsExactly(SPAN - 1);
        assertThat(entries(entity)).hasSize(5);
    }

    private void startSecondGeneration() {
        entity.write(3);
        saveSnapshot(firstSlot, 3);
        entity.erase();
        entity.write(2);
        saveSnapshot(firstSlot, SPAN + 1);
        saveSnapshot(secondSlot, SPAN + 2);
    }

    private void assertSecondGenerationIsWhole() {
        assertThat(snapshots(firstSlot)).containsExactly(SPAN + 1);
        assertThat(snapshots(secondSlot)).containsExactly(SPAN + 2);
        entity.write(1);
        assertThat(entries(entity)).containsExactly(SPAN + 1, SPAN + 2, SPAN + 3);
    }

    private void sweep() {
        Optional<String> next = Optional.empty();
        do {
            next = await(store.erasures().sweep(next)).next();
        } while (next.isPresent());
    }

    private List<String> unfinished() {
        return await(store.erasures().listUnfinished(1000)).stream()
                .map(Erasures.Unfinished::persistenceId)
                .toList();
    }

    private static Snapshot snapshot(String snapshotId, long sequenceNr) {
        return new Snapshot(snapshotId, sequenceNr, System.currentTimeMillis(), "state", null);
    }

    private void saveSnapshot(String snapshotId, long sequenceNr) {
        await(store.saveSnapshot(snapshot(snapshotId, sequenceNr)));
    }

    /** Returns the sequence numbers of the stored snapshots, in ascending order. */
    private List<Long> snapshots(String snapshotId) {
        List<Long> numbers = new ArrayList<>();
        Optional<Snapshot> found = await(store.loadSnapshot(snapshotId, SnapshotRange.ALL));
        while (found.isPresent()) {
            numbers.add(0, found.get().sequenceNr());
            found = await(store.loadSnapshot(snapshotId, SnapshotRange.upTo(numbers.get(0) - 1)));
        }
        return numbers;
    }

    /** Returns the sequence numbers of the entries that can be read. */
    private List<Long> entries(StoreWriter writer) {
        List<Long> numbers = new CopyOnWriteArrayList<>();
        try (StoreReader reader = store.openReader()) {
            reader.replay(
                    writer.id(),
                    1,
                    reader.readHighestSequenceNr(writer.id()),
                    entry -> numbers.add(entry.sequenceNr()));
        }
        return numbers;
    }
}
