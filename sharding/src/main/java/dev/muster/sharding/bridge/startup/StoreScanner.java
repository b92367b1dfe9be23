package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.WakeupEntries;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.entity.RememberedEntities;
import dev.muster.entities.entity.RememberedEntitiesActor;
import dev.muster.entities.storage.DeliveryStateReader;
import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.StoredTombstone;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.membership.threads.NodeThreads;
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
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads wake-up schedules, remembered entities and delivery states directly from the store. It takes no write fences
 * and needs no entity classes, so it can run next to a live cluster. Methods block, and throw
 * {@link IllegalStateException} if the store keeps failing. Thread safe.
 */
final class StoreScanner {
    /** Each read is a round trip to the store, so several are kept in flight. */
    private static final int THREADS = 16;

    private static final int MAX_ATTEMPTS = 3;

    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);

    private final Supplier<StoreView> viewFactory;
    private final Duration retryTimeout;

    /**
     * Creates a scanner that opens a new view for each read, because a view has a deadline.
     *
     * @param retryTimeout how long a failing read is retried
     */
    StoreScanner(Supplier<StoreView> viewFactory, Duration retryTimeout) {
        this.viewFactory = viewFactory;
        this.retryTimeout = retryTimeout;
    }

    /**
     * Returns the wake-up time, in epoch milliseconds, of each entity in a shard's schedule. The schedule contains
     * every entity that has a reminder or an unsent message.
     */
    SortedMap<String, Long> readWakeupSchedule(String type, int shard) {
        SortedMap<String, Long> wakeups = new TreeMap<>();
        for (Object stored : readSnapshotAndEvents(WakeupScheduleActor.persistenceId(type, shard), true)) {
            ((WakeupEntries) stored).entries().forEach(entry -> wakeups.put(entry.entityId(), entry.wakeupMillis()));
        }
        wakeups.values().removeIf(wakeMillis -> wakeMillis == WakeupSchedule.NEVER);
        return wakeups;
    }

    /** A shard's remembered entities, and those of them that are marked as about to be erased. */
    record RememberedList(Set<String> ids, Set<String> markedIds) {}

    RememberedList readRememberedEntities(String type, int shard) {
        RememberedList list = new RememberedList(new TreeSet<>(), new TreeSet<>());
        for (Object stored : readSnapshotAndEvents(RememberedEntitiesActor.persistenceId(type, shard), false)) {
            ((RememberedEntities) stored).applyTo(list.ids(), list.markedIds());
        }
        return list;
    }

    /**
     * Returns the newest snapshot followed by the later events. Starts over if the shard's owner has deleted some of
     * those events in the meantime.
     */
    private List<Object> readSnapshotAndEvents(String persistenceId, boolean startsWithSnapshot) {
        return readWithRetries(view -> {
            for (int attempt = 1; ; attempt++) {
                Optional<SelectedSnapshot> snapshot = view.readLatestSnapshot(persistenceId);
                if (snapshot.isEmpty() && startsWithSnapshot) {
                    return List.of();
                }
                long fromSequenceNr =
                        snapshot.map(found -> found.metadata().sequenceNr()).orElse(0L);
                List<Object> history = new ArrayList<>();
                long highestSequenceNr =
                        replay(view, persistenceId, fromSequenceNr + 1, event -> history.add(event.payload()));
                if (history.size() >= highestSequenceNr - fromSequenceNr || attempt == MAX_ATTEMPTS) {
                    snapshot.ifPresent(found -> history.add(0, found.snapshot()));
                    return history;
                }
            }
        });
    }

    PendingWork readPendingWork(EntitySchema type, String entityId) {
        String persistenceId = TypeStorage.persistenceIdOf(type.typeName(), entityId);
        if (!type.isEventSourced()) {
            if (readValue(persistenceId).orElse(null) instanceof StoredTombstone tombstone) {
                return PendingWork.of(List.of(tombstone.remains()));
            }
            return PendingWork.of(readState(persistenceId).map(StoredState::deliveryState).stream()
                    .toList());
        }
        List<DeliveryRecord> parts = readWithRetries(view -> DeliveryStateReader.read(
                type.typeName(),
                entityId,
                view::readLatestSnapshot,
                journalId -> (fromSequenceNr, consumer) -> replay(view, journalId, fromSequenceNr, consumer)));
        return PendingWork.of(parts);
    }

    /** Returns the stored state of a durable entity or a workflow; empty if there is none. */
    Optional<StoredState> readState(String persistenceId) {
        return readWithRetries(view -> PatchedState.read(
                        () -> view.readState(persistenceId),
                        (fromSequenceNr, consumer) ->
                                replay(view, PatchedState.logIdOf(persistenceId), fromSequenceNr, consumer)))
                .map(StoredState.class::cast);
    }

    /** Returns the value that Muster itself has stored under an id; empty if there is none. */
    Optional<Object> readValue(String persistenceId) {
        return readWithRetries(view -> view.readState(persistenceId));
    }

    /** Returns whether any event was ever stored under a persistence id. */
    boolean hasEvents(String persistenceId) {
        return readHighestSequenceNr(persistenceId) > 0;
    }

    long readHighestSequenceNr(String persistenceId) {
        return readWithRetries(view -> view.readHighestSequenceNr(persistenceId));
    }

    Optional<SelectedSnapshot> readLatestSnapshot(String snapshotId) {
        return readWithRetries(view -> view.readLatestSnapshot(snapshotId));
    }

    /** Passes the undeleted entries in an inclusive range to a consumer, which sees them again if a read is retried. */
    void replayRange(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer) {
        boolean unused = readWithRetries(view -> {
            view.replay(persistenceId, fromSequenceNr, toSequenceNr, consumer);
            return true;
        });
    }

    /** Applies an action to the items in parallel. After a failure, the remaining actions are canceled. */
    <I> void forEachInParallel(List<I> items, Consumer<I> action) {
        Optional<Object> unused = findFirstInParallel(items, item -> {
            action.accept(item);
            return Optional.empty();
        });
    }

    /**
     * Applies {@code check} to the persistence ids of a durable entity type, and returns the first non-empty result.
     */
    <T> Optional<T> findInStates(String type, Function<String, Optional<T>> check) {
        return findInPages((view, after) -> view.readStateIds(type, after), check);
    }

    /** Does the same as {@link #findInStates} for an event-sourced type. */
    <T> Optional<T> findInJournals(String type, Function<String, Optional<T>> check) {
        return findInPages((view, after) -> view.readJournalIds(type, after), check);
    }

    private <T> Optional<T> findInPages(
            BiFunction<StoreView, Optional<String>, StoreView.StateIdPage> pages, Function<String, Optional<T>> check) {
        Optional<String> position = Optional.empty();
        do {
            Optional<String> after = position;
            StoreView.StateIdPage page = readWithRetries(view -> pages.apply(view, after));
            Optional<T> found = findFirstInParallel(page.ids(), check);
            if (found.isPresent()) {
                return found;
            }
            position = page.next();
        } while (position.isPresent());
        return Optional.empty();
    }

    /**
     * Applies {@code check} to the items in parallel, and returns the first non-empty result in item order. The
     * remaining checks are then canceled.
     */
    <I, T> Optional<T> findFirstInParallel(List<I> items, Function<I, Optional<T>> check) {
        // A scan also runs without a node, so it owns its threads.
        NodeThreads threads = NodeThreads.standalone("muster-store-scan");
        ExecutorService pool = threads.newElasticPool(threads.named("muster-store-scan"), THREADS);
        try (threads) {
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
            throw onInterrupted(e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IllegalStateException(cause.getMessage(), cause);
        } finally {
            pool.shutdownNow();
        }
    }

    private static long replay(
            StoreView view, String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        long highestSequenceNr = view.readHighestSequenceNr(persistenceId);
        if (highestSequenceNr >= fromSequenceNr) {
            view.replay(persistenceId, fromSequenceNr, highestSequenceNr, consumer);
        }
        return highestSequenceNr;
    }

    /**
     * Retries a read that fails or times out, because a scan consists of thousands of reads. The task must have no side
     * effects.
     */
    private <T> T readWithRetries(Function<StoreView, T> task) {
        long deadlineNanos = System.nanoTime() + retryTimeout.toNanos();
        while (true) {
            try (StoreView view = viewFactory.get()) {
                return task.apply(view);
            } catch (IllegalStateException failure) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw failure;
                }
            }
            try {
                Thread.sleep(RETRY_BACKOFF.toMillis());
            } catch (InterruptedException e) {
                throw onInterrupted(e);
            }
        }
    }

    private static IllegalStateException onInterrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("Startup was interrupted while reading the store", cause);
    }
}
