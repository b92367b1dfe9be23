package dev.muster.persistence.reading;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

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

    private final long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();

    /** The durable state of an entity. */
    public record StoredState(long revision, Instant storedAt, Object value) {}

    /**
     * One page of the events of an entity type, in event log order.
     *
     * @param next the offset from which to read the next page
     * @param hasMore whether the page stopped before the end of the log
     */
    public record EventPage(List<EntityEvent<Object>> events, EventOffset next, boolean hasMore) {}

    /**
     * One page of the persistence ids of states.
     *
     * @param ids may be empty even though more follow
     * @param next the position from which to continue; empty after the last page
     */
    public record StateIdPage(List<String> ids, Optional<String> next) {}

    /** Creates a reader and starts its time limit. */
    protected StoreReader() {}

    /** Returns the current durable state, or empty if there is none or it was erased. */
    public abstract Optional<StoredState> readState(String persistenceId);

    /**
     * Lists the persistence ids of the states of an entity type, in no particular order, possibly including erased
     * ones. On Cassandra this pages through the states of all types.
     *
     * @param after empty for the first page, then {@link StateIdPage#next}
     */
    public abstract StateIdPage listStateIds(String entityType, Optional<String> after);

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

    /** Returns the offset that precedes the events stored since approximately {@code time}. */
    public abstract EventOffset offsetAt(Instant time);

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
