package dev.muster.entities.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.journal.SystemStores;
import dev.muster.entities.pekko.PluginValues;
import dev.muster.entities.storage.StoredPatch.FollowUp;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.simulation.store.StubStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs several owners of one entity against a store with two separate fences, in many interleavings. */
class PatchLogTest {
    private final TreeMap<Long, JournalEntry> journal = new TreeMap<>();
    private final List<String> acknowledged = new ArrayList<>();
    private long highestSequenceNr;
    private StoredState record = stateOf("");
    private Object recordFence;
    private Object journalFence;

    @Test
    @Tag("slow")
    void racing_and_crashing_owners_lose_no_acknowledged_write_and_leave_no_patch_behind() {
        int acknowledgedWrites = 0;
        for (int seed = 0; seed < 500; seed++) {
            PatchLogTest store = new PatchLogTest();
            store.race(seed);
            acknowledgedWrites += store.acknowledged.size();
        }

        assertThat(acknowledgedWrites).isGreaterThan(5000);
    }

    @Test
    void recovery_fails_if_a_patch_is_missing() {
        PatchedState state = PatchedState.startingWith(record, 4);

        assertThatThrownBy(() -> state.replay(List.of(), 5)).hasMessageContaining("lost writes");
    }

    private void race(int seed) {
        Random random = new Random(seed);
        List<Owner> owners = new ArrayList<>();
        for (int step = 0; step < 400; step++) {
            owners.removeIf(owner -> owner.steps.isEmpty());
            if (owners.isEmpty() || random.nextInt(25) == 0) {
                owners.add(new Owner(random));
            }
            // Earlier owners mostly stall, so that they resume with very old knowledge.
            Owner owner = owners.get(random.nextInt(8) == 0 ? random.nextInt(owners.size()) : owners.size() - 1);
            owner.steps.remove().run();

            String committed = textOf((StoredState)
                    PatchedState.read(() -> Optional.of(record), this::replay).orElseThrow());
            assertThat(acknowledged).as("seed %d", seed).allMatch(committed::startsWith);
            assertThat(record.checkpoint() != null || journal.isEmpty())
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    private long replay(long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        journal.tailMap(fromSequenceNr).values().forEach(entry -> consumer.accept(PluginValues.toEvent("log", entry)));
        return highestSequenceNr;
    }

    private static StoredState stateOf(String text) {
        return new StoredState(new EncodedValue("Text", new Cbor(text.getBytes(UTF_8))));
    }

    private static String textOf(StoredState state) {
        return new String(state.state().cbor().bytes(), UTF_8);
    }

    /** Appends to the text until an operation fails. */
    private final class Owner extends StubStore implements Journal {
        private final Queue<Runnable> steps = new ArrayDeque<>();
        private final Random random;
        private PatchLog log;

        Owner(Random random) {
            this.random = random;
            steps.add(() -> {
                recordFence = this;
                whenDone(
                        record.checkpoint() == null
                                ? completedFuture(record)
                                : openLog().recover(record.checkpoint()),
                        recovered -> writeAfter(textOf(recovered)));
            });
        }

        private void writeAfter(String text) {
            String next = text + random.nextInt(1000) + ",";
            CompletableFuture<?> write;
            if (log != null && !log.hasEnded()) {
                write = log.append(stateOf(next), List.of(FollowUp.values()).get(Math.max(0, random.nextInt(6) - 3)));
            } else {
                write = random.nextBoolean() ? openLog().start(stateOf(next)) : writeRecord(stateOf(next));
            }
            whenDone(write, done -> {
                acknowledged.add(next);
                writeAfter(next);
            });
        }

        @SuppressWarnings("FutureReturnValueIgnored") // An owner stops after a failure.
        private <T> void whenDone(CompletableFuture<T> operation, Consumer<T> next) {
            operation.thenAccept(next);
        }

        private PatchLog openLog() {
            log = new PatchLog("log", SystemStores.of(this).openJournal("log"), this::writeRecord, Runnable::run);
            return log;
        }

        private CompletableFuture<?> writeRecord(StoredState next) {
            return whileHolding(() -> recordFence, () -> record = next);
        }

        private CompletableFuture<?> whileHolding(Supplier<Object> fence, Runnable change) {
            return CompletableFuture.runAsync(
                    () -> {
                        if (!equals(fence.get())) {
                            throw new IllegalStateException("fenced");
                        }
                        change.run();
                    },
                    steps::add);
        }

        @Override
        public Journal openJournal(String persistenceId) {
            return this;
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return CompletableFuture.supplyAsync(
                    () -> {
                        journalFence = this;
                        return highestSequenceNr;
                    },
                    steps::add);
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return acquireFence(1).thenApply(highest -> Optional.of(new Contents(highest, false)));
        }

        @Override
        public CompletableFuture<?> replay(long from, long to, long maxEntries, Consumer<JournalEntry> consumer) {
            return CompletableFuture.runAsync(
                    () -> journal.subMap(from, true, to, true).values().forEach(consumer), steps::add);
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            return whileHolding(() -> journalFence, () -> {
                highestSequenceNr = entries.get(0).sequenceNr();
                journal.put(highestSequenceNr, entries.get(0));
            });
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return whileHolding(() -> journalFence, () -> {
                journal.headMap(sequenceNr, true).clear();
                highestSequenceNr = Math.max(highestSequenceNr, sequenceNr);
            });
        }

        @Override
        public void close() {}
    }
}
