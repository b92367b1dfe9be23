package dev.muster.persistence.reading;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * Reads the stored data of entities without disturbing their owners. It acquires no fence and stores nothing for the
 * ids that it looks up.
 *
 * <p>An instance serves one task on one thread. Calls block, and throw {@link IllegalStateException} if the store fails
 * or if {@link #TIME_LIMIT} has elapsed since the reader was created.
 */
public abstract class StoreReader implements AutoCloseable {
    /** The time limit for all calls on one reader together. */
    public static final Duration TIME_LIMIT = Duration.ofSeconds(8);

    /** The largest limit that {@link #listIds} accepts. */
    public static final int MAX_IDS_PER_PAGE = 1000;

    /** A page of ids ends once it has examined this many rows, or after {@link #ID_PAGE_TIME_LIMIT}. */
    public static final int MAX_ROWS_PER_ID_PAGE = 5000;

    private static final Duration ID_PAGE_TIME_LIMIT = Duration.ofSeconds(1);
    private static final int MIN_ROWS_PER_SCAN = 200;

    private final long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();

    /** The durable state of an entity. */
    public record StoredState(long revision, Instant storedAt, Object value) {}

    /**
     * A durable state or its absence.
     *
     * @param revision 0 if the state was never written
     * @param value null if the state was never written or has been erased
     */
    public record StateVersion(long revision, @Nullable Object value) {}

    /** A {@link StateVersion} with the time at which it was stored. */
    public record StateRecord(
            long revision, long storedMillis, @Nullable Object value) {}

    /**
     * One page of the events of an entity type, in event log order.
     *
     * @param next the offset from which to read the next page
     * @param hasMore whether the page stopped before the end of the log
     */
    public record EventPage(List<EntityEvent<Object>> events, EventOffset next, boolean hasMore) {}

    /** The table in which an entity type keeps its data. */
    public enum IdSource {
        JOURNALS,
        STATES
    }

    /**
     * One page of entity ids.
     *
     * @param ids may be empty even though more follow
     * @param next the cursor from which to continue; empty after the last page
     */
    public record IdPage(List<String> ids, Optional<String> next) {}

    /**
     * A row that a scan has examined.
     *
     * @param position the position from which a scan continues after this row
     * @param entityId null unless the row stands for an entity of the requested type that has stored data
     */
    public record ScannedRow(String position, @Nullable String entityId) {}

    /**
     * The result of one scan.
     *
     * @param isEnd whether no rows follow
     */
    public record ScannedRows(List<ScannedRow> rows, boolean isEnd) {}

    /** Creates a reader and starts its time limit. */
    protected StoreReader() {}

    /** Returns the current durable state, or empty if there is none or it was erased. */
    public final Optional<StoredState> readState(String persistenceId) {
        StateRecord stored = readStateRecord(persistenceId);
        return Optional.ofNullable(stored.value())
                .map(value -> new StoredState(stored.revision(), Instant.ofEpochMilli(stored.storedMillis()), value));
    }

    /** Returns the current durable state or its absence, with the revision that has stored or erased it. */
    public final StateVersion readStateVersion(String persistenceId) {
        StateRecord stored = readStateRecord(persistenceId);
        return new StateVersion(stored.revision(), stored.value());
    }

    /** Reads the row of a durable state atomically. */
    protected abstract StateRecord readStateRecord(String persistenceId);

    /**
     * Lists the entities of a type that have stored anything since they were last erased. The ids come without the type
     * prefix of their persistence ids.
     *
     * @param cursor empty for the first page, then {@link IdPage#next}
     * @throws IllegalArgumentException if the limit is out of range, or the cursor belongs to no such listing
     */
    public final IdPage listIds(String entityType, IdSource source, Optional<String> cursor, int limit) {
        if (limit < 1 || limit > MAX_IDS_PER_PAGE) {
            throw new IllegalArgumentException("limit must be between 1 and " + MAX_IDS_PER_PAGE + ", was " + limit);
        }
        String listing = "the " + (source == IdSource.STATES ? "states" : "journals") + " of " + entityType + " in "
                + scanOrder() + " order";
        Optional<String> position = cursor.map(text -> IdCursor.decode(listing, text));
        long endNanos = System.nanoTime() + ID_PAGE_TIME_LIMIT.toNanos();
        List<String> ids = new ArrayList<>();
        int rowsLeft = MAX_ROWS_PER_ID_PAGE;
        do {
            // One row more than the limit usually shows whether there is a next page.
            int maxRows = Math.min(rowsLeft, Math.max(limit + 1, MIN_ROWS_PER_SCAN));
            ScannedRows scanned = scanIds(entityType, source, position, maxRows);
            for (ScannedRow row : scanned.rows()) {
                String id = row.entityId();
                if (id != null) {
                    if (ids.size() == limit) {
                        return new IdPage(ids, position.map(last -> IdCursor.encode(listing, last)));
                    }
                    ids.add(id);
                }
                position = Optional.of(row.position());
            }
            if (scanned.isEnd()) {
                return new IdPage(ids, Optional.empty());
            }
            rowsLeft -= scanned.rows().size();
        } while (ids.size() < limit && rowsLeft > 0 && System.nanoTime() - endNanos < 0);
        return new IdPage(ids, position.map(last -> IdCursor.encode(listing, last)));
    }

    /**
     * Examines up to {@code maxRows} rows that follow a position, in {@link #scanOrder}. Returns at least one row,
     * unless it has reached the end.
     */
    protected abstract ScannedRows scanIds(String entityType, IdSource source, Optional<String> after, int maxRows);

    /** Names the order of {@link #scanIds}. A cursor is valid on all stores with the same order. */
    protected abstract String scanOrder();

    /** Returns the newest snapshot, if there is one. */
    public abstract Optional<SelectedSnapshot> readNewestSnapshot(String persistenceId);

    /** Returns the highest sequence number ever stored for an id, or 0 if there is none. */
    public abstract long readHighestSequenceNr(String persistenceId);

    /**
     * Passes the undeleted events in an inclusive range of sequence numbers to a consumer, in order and on one of the
     * store's threads.
     */
    public abstract void replay(
            String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer);

    /** Replays up to the highest sequence number at the start of the call, and returns that number. */
    public long replayToEnd(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        long highest = readHighestSequenceNr(persistenceId);
        if (fromSequenceNr <= highest) {
            replay(persistenceId, fromSequenceNr, highest, consumer);
        }
        return highest;
    }

    /** Returns the offset that precedes the events stored since approximately {@code time}. */
    public abstract EventOffset offsetAt(Instant time);

    /**
     * Returns an offset that precedes every event whose write begins after this call, and follows as many of the
     * earlier ones as the store can tell apart. It does not depend on this node's wall clock.
     */
    public EventOffset currentOffset() {
        return offsetAt(Instant.ofEpochMilli(Long.MAX_VALUE)); // A numbered log ends at its last committed event.
    }

    /**
     * Returns the next page of events of an entity type, at most a few hundred.
     *
     * @throws IllegalArgumentException if the offset does not belong to this store
     */
    public abstract EventPage readEvents(String entityType, EventOffset after);

    @Override
    public void close() {}

    /** Waits for a result until the reader's deadline. */
    protected final <T> T await(CompletableFuture<T> future) {
        try {
            return future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while reading the store", interrupted);
        } catch (TimeoutException timeout) {
            throw timeoutException();
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            if (cause instanceof IllegalArgumentException invalidArgument) {
                throw invalidArgument;
            }
            throw new IllegalStateException("failed to read the store: " + cause.getMessage(), cause);
        }
    }

    /** Wraps a consumer so that it aborts the replay once the reader's deadline has passed. */
    protected final Consumer<PersistentRepr> withDeadline(Consumer<PersistentRepr> consumer) {
        return event -> {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw timeoutException();
            }
            consumer.accept(event);
        };
    }

    private static IllegalStateException timeoutException() {
        return new IllegalStateException("timed out after " + TIME_LIMIT.toSeconds() + " s reading the store");
    }
}
