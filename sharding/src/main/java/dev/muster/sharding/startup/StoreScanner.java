package dev.muster.sharding.startup;

import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.delivery.AgendaEntries;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.entity.RememberedEntities;
import dev.muster.sharding.entity.RememberedEntitiesActor;
import dev.muster.sharding.schema.Forms;
import dev.muster.sharding.storage.LedgerReader;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.storage.TypeStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads wake-up schedules, lists of remembered entities and ledgers straight from the store. It takes no fence and needs no entity class, so it can run
 * beside a live cluster. Calls block, and throw {@link IllegalStateException} when the store keeps failing. Thread safe.
 */
final class StoreScanner {
    /** Each read is a round trip to the store, so several are kept in flight. */
    private static final int THREADS = 16;

    private static final int MAX_ATTEMPTS = 3;

    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    private final Supplier<StoreView> readers;
    private final Duration retryTime;

    /**
     * Takes a new reader for each task, because a reader has a deadline.
     *
     * @param retryTime how long a failing read is repeated
     */
    StoreScanner(Supplier<StoreView> readers, Duration retryTime) {
        this.readers = readers;
        this.retryTime = retryTime;
    }

    /** The wake-up time in epoch milliseconds of each entity in a shard's schedule. Every entity with a reminder or an unsent message is in it. */
    SortedMap<String, Long> schedule(String type, int shard) {
        SortedMap<String, Long> wakeups = new TreeMap<>();
        for (Object stored : history(AgendaActor.persistenceId(type, shard), true)) {
            ((AgendaEntries) stored).entries().forEach(entry -> wakeups.put(entry.entityId(), entry.wakeMillis()));
        }
        wakeups.values().removeIf(wakeMillis -> wakeMillis == Agenda.NEVER);
        return wakeups;
    }

    /** The remembered entities of a shard. */
    Set<String> remembered(String type, int shard) {
        Set<String> ids = new TreeSet<>();
        for (Object stored : history(RememberedEntitiesActor.persistenceId(type, shard), false)) {
            RememberedEntities change = (RememberedEntities) stored;
            ids.addAll(change.entered());
            change.left().forEach(ids::remove);
        }
        return ids;
    }

    /** The newest snapshot and the events after it. It starts over if the owner has deleted some of them in between. */
    private List<Object> history(String persistenceId, boolean startsWithSnapshot) {
        return read(reader -> {
            for (int attempt = 1; ; attempt++) {
                Optional<SelectedSnapshot> snapshot = reader.snapshot(persistenceId);
                if (snapshot.isEmpty() && startsWithSnapshot) {
                    return List.of();
                }
                long from = snapshot.map(found -> found.metadata().sequenceNr()).orElse(0L);
                List<Object> history = new ArrayList<>();
                long highest = replay(reader, persistenceId, from + 1, event -> history.add(event.payload()));
                if (history.size() >= highest - from || attempt == MAX_ATTEMPTS) {
                    snapshot.ifPresent(found -> history.add(0, found.snapshot()));
                    return history;
                }
            }
        });
    }

    /** The pending messages and reminders of one entity. */
    PendingWork pendingWork(Forms type, String entityId) {
        String persistenceId = TypeStorage.persistenceIdOf(type.owner(), entityId);
        if (!type.isEventSourced()) {
            return PendingWork.of(
                    state(persistenceId).map(StoredState::ledger).stream().toList());
        }
        List<LedgerPart> parts = read(reader -> LedgerReader.read(
                type.owner(), entityId, reader::snapshot, (from, into) -> replay(reader, persistenceId, from, into)));
        return PendingWork.of(parts);
    }

    /** The stored state of a durable entity or a workflow; empty if there is none. */
    Optional<StoredState> state(String persistenceId) {
        return read(reader -> reader.state(persistenceId)).map(StoredState.class::cast);
    }

    /** Whether any event was ever stored under an id. */
    boolean hasEvents(String persistenceId) {
        return read(reader -> reader.highest(persistenceId)) > 0;
    }

    /** The first result of {@code check} for the persistence ids of a durable type. */
    <T> Optional<T> findInStates(String type, Function<String, Optional<T>> check) {
        Optional<String> position = Optional.empty();
        do {
            Optional<String> after = position;
            StoreView.StateIds page = read(reader -> reader.stateIds(type, after));
            Optional<T> found = find(page.ids(), check);
            if (found.isPresent()) {
                return found;
            }
            position = page.next();
        } while (position.isPresent());
        return Optional.empty();
    }

    /** Applies {@code check} to the items in parallel, and returns the first result in their order. It stops soon after there is one. */
    <I, T> Optional<T> find(List<I> items, Function<I, Optional<T>> check) {
        ExecutorService pool = Executors.newFixedThreadPool(THREADS, task -> {
            Thread thread = new Thread(task, "muster-store-scan");
            thread.setDaemon(true);
            return thread;
        });
        try {
            List<Future<Optional<T>>> results = new ArrayList<>();
            for (I item : items) {
                results.add(pool.submit(() -> check.apply(item)));
            }
            for (Future<Optional<T>> result : results) {
                Optional<T> found = result.get();
                if (found.isPresent()) {
                    return found;
                }
            }
            return Optional.empty();
        } catch (InterruptedException e) {
            throw interrupted(e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IllegalStateException(cause.getMessage(), cause);
        } finally {
            pool.shutdownNow();
        }
    }

    private static long replay(StoreView reader, String persistenceId, long from, Consumer<PersistentRepr> into) {
        long highest = reader.highest(persistenceId);
        if (highest >= from) {
            reader.replay(persistenceId, from, highest, into);
        }
        return highest;
    }

    /** A scan consists of thousands of reads, so one that fails or times out is repeated. The task must have no side effects. */
    private <T> T read(Function<StoreView, T> task) {
        long deadlineNanos = System.nanoTime() + retryTime.toNanos();
        while (true) {
            try (StoreView reader = readers.get()) {
                return task.apply(reader);
            } catch (IllegalStateException failure) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw failure;
                }
            }
            try {
                Thread.sleep(RETRY_PAUSE.toMillis());
            } catch (InterruptedException e) {
                throw interrupted(e);
            }
        }
    }

    private static IllegalStateException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("the start was interrupted while the node read the store", cause);
    }
}
