package dev.muster.entities.storage;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.journal.SystemStores;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.sharding.NotOwner;
import dev.muster.simulation.store.StubStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PagedReplayTest {
    private static final int MEGABYTE = 1 << 20;

    private final List<JournalEntry> stored = new ArrayList<>();
    private final Queue<Runnable> steps = new ArrayDeque<>();
    private final SystemStore store = SystemStores.of(new ListStore());
    private MemoryBudget budget = new MemoryBudget(64L * MEGABYTE);
    private boolean isPlugin = true;
    private boolean hasLease = true;
    private int readCount;
    private long peakBytes;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_short_history_takes_one_read_even_if_the_budget_is_full(boolean usesPlugin) {
        isPlugin = usesPlugin;
        budget.charge(MemoryUse.REPLAY, budget.limitBytes());
        write(1, 150, 100, "a");

        assertThat(recover().entries).isEqualTo(stored);
        assertThat(readCount).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_long_history_holds_one_page_at_a_time(boolean usesPlugin) {
        isPlugin = usesPlugin;
        write(1, 40_000, 10, "a");
        write(40_001, 45_000, 4096, "b");
        write(45_001, 45_050, MEGABYTE, "c");

        Recovery recovery = recover();

        assertThat(recovery.entries).isEqualTo(stored);
        assertThat(recovery.highestNr).isEqualTo(45_050);
        assertThat(peakBytes).isLessThanOrEqualTo(ReplayPage.MAX_BYTES + ReplayPage.BLOCK_BYTES);
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoveries_take_turns_if_their_entries_exceed_the_budget(boolean usesPlugin) {
        isPlugin = usesPlugin;
        budget = new MemoryBudget(1024);
        write(1, 20, MEGABYTE, "a");

        List<Recovery> recoveries = Stream.generate(Recovery::new).limit(30).toList();
        runSteps();

        assertThat(recoveries).allMatch(recovery -> recovery.entries.equals(stored) && recovery.highestNr == 20);
        assertThat(peakBytes).isLessThan(2L * MEGABYTE);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void a_node_without_a_lease_does_not_take_the_fence_for_another_page() {
        write(1, 40_000, 10, "a");
        new Recovery();
        hasLease = false;

        assertThatThrownBy(this::runSteps).hasCauseInstanceOf(NotOwner.class);
        assertThat(readCount).isOne();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void closing_releases_the_memory_after_any_step() {
        budget = new MemoryBudget(1024);
        write(1, 3, MEGABYTE, "a");
        for (int stepCount = 0; stepCount < 15; stepCount++) {
            List<Recovery> recoveries = Stream.generate(Recovery::new).limit(3).toList();
            for (int step = 0; step < stepCount && !steps.isEmpty(); step++) {
                steps.remove().run();
            }

            recoveries.get(0).replay.close();
            recoveries.get(1).replay.close();
            runSteps();

            assertThat(recoveries.get(2).highestNr).isEqualTo(3);
            assertThat(budget.usedBytes()).isZero();
        }
    }

    @Test
    void a_replay_that_takes_the_fence_back_includes_the_writes_of_the_other_owner() {
        write(1, 5000, 10, "a");
        Recovery recovery = new Recovery();

        write(5001, 5003, 10, "b");
        runSteps();

        assertThat(recovery.entries).isEqualTo(stored);
        assertThat(recovery.highestNr).isEqualTo(5003);
    }

    @Test
    void a_short_history_after_an_erasure_takes_one_read_of_a_plugin() {
        write(EntityGenerations.GENERATION_SPACING + 1, EntityGenerations.GENERATION_SPACING + 5, 10, "a");

        assertThat(recover().entries).isEqualTo(stored);
        assertThat(readCount).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300, 5000})
    void the_replay_filter_discards_the_same_entries_wherever_a_page_ends(int staleCount) {
        for (long conflictNr : new long[] {1023, 1024, 1947, 1948, 1949, 2046, 2047, 2048, 2049}) {
            stored.clear();
            write(1, conflictNr, 10, "stale");
            write(conflictNr, conflictNr, 10, "owner");
            write(conflictNr + 1, conflictNr + staleCount, 10, "stale");
            write(conflictNr + staleCount + 1, conflictNr + staleCount + 3000, 10, "next");

            assertThat(recover().entries).as("conflict at %d", conflictNr).isEqualTo(discardOldWriters(stored));
        }
    }

    private void write(long fromNr, long toNr, int bytes, String writer) {
        StoredEvent event = new StoredEvent("T", new EncodedValue("E", new Cbor(new byte[bytes])));
        LongStream.rangeClosed(fromNr, toNr).forEach(number -> stored.add(new JournalEntry(number, event, 0, writer)));
    }

    private Recovery recover() {
        Recovery recovery = new Recovery();
        runSteps();
        return recovery;
    }

    private void runSteps() {
        while (!steps.isEmpty()) {
            peakBytes = Math.max(peakBytes, budget.usedBytes());
            steps.remove().run();
        }
    }

    /** Does what Pekko's replay filter does in the mode {@code repair-by-discard-old}. */
    private static List<JournalEntry> discardOldWriters(List<JournalEntry> entries) {
        List<JournalEntry> kept = new ArrayList<>();
        Set<String> oldWriters = new HashSet<>();
        String writer = "";
        for (JournalEntry entry : entries) {
            if (!oldWriters.contains(entry.writerId())) {
                if (!entry.writerId().equals(writer)) {
                    oldWriters.add(writer);
                    writer = entry.writerId();
                    kept.removeIf(earlier -> earlier.sequenceNr() >= entry.sequenceNr());
                }
                kept.add(entry);
            }
        }
        return kept;
    }

    private final class Recovery implements PagedReplay.Listener {
        final List<JournalEntry> entries = new ArrayList<>();
        final PagedReplay replay;
        long highestNr = -1;

        Recovery() {
            JournalSession session = store.openJournal("T|1");
            session.loadSnapshot().join();
            replay = new PagedReplay(session, budget, 1, steps::add, this);
            replay.start();
        }

        @Override
        public void onEntry(JournalEntry entry) {
            entries.add(entry);
        }

        @Override
        public boolean hasLease() {
            return hasLease;
        }

        @Override
        public void onCompleted(long highestSequenceNr) {
            highestNr = highestSequenceNr;
        }

        @Override
        public void onFailed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    private final class ListStore extends StubStore implements Journal {
        @Override
        public Journal openJournal(String persistenceId) {
            return this;
        }

        @Override
        public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
            return completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return completedFuture(stored.get(stored.size() - 1).sequenceNr());
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return acquireFence(1)
                    .thenApply(highest -> isPlugin ? Optional.empty() : Optional.of(new Contents(highest, false)));
        }

        @Override
        public CompletableFuture<?> replay(long from, long to, long maxEntries, Consumer<JournalEntry> consumer) {
            readCount++;
            List<JournalEntry> found = stored.stream()
                    .filter(entry -> entry.sequenceNr() >= from && entry.sequenceNr() <= to)
                    .limit(maxEntries)
                    .toList();
            return completedFuture(discardOldWriters(found)).thenAccept(kept -> kept.forEach(consumer));
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            throw new AssertionError("unexpected write");
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            throw new AssertionError("unexpected deletion");
        }

        @Override
        public void close() {}
    }
}
