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
 * Reads what entities have stored, beside their owners: it takes no fence, and leaves no trace of an id that it was asked for.
 *
 * <p>For one thread and one task. Calls block; they fail with {@link IllegalStateException} when the store does, or when {@link #TIME_LIMIT} has passed since
 * the reader was made.
 */
public abstract class StoreReader implements AutoCloseable {
    /** For all calls together. */
    public static final Duration TIME_LIMIT = Duration.ofSeconds(8);

    private final long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();

    /** The state of an entity that stores it as a whole. */
    public record StoredState(long revision, Instant storedAt, Object value) {}

    /**
     * Some events of a type, in the order of its log.
     *
     * @param next where to go on
     * @param hasMore whether the log had not been read to its end
     */
    public record EventPage(List<EntityEvent<Object>> events, EventOffset next, boolean hasMore) {}

    /**
     * One page of the persistence ids of states.
     *
     * @param ids may be empty even though more follow
     * @param next the position from which to continue; empty after the last page
     */
    public record StateIdPage(List<String> ids, Optional<String> next) {}

    /** For one task, which begins now. */
    protected StoreReader() {}

    /** The present state; empty if there is none, or it was erased. */
    public abstract Optional<StoredState> readState(String persistenceId);

    /**
     * Lists the persistence ids of the states of an entity type, in no particular order, possibly including erased ones. On Cassandra this pages
     * through the states of all types.
     *
     * @param after empty for the first page, then {@link StateIdPage#next}
     */
    public abstract StateIdPage listStateIds(String entityType, Optional<String> after);

    /** The newest snapshot. */
    public abstract Optional<SelectedSnapshot> readNewestSnapshot(String persistenceId);

    /** The highest sequence number that was ever given; 0 if none was. */
    public abstract long readHighestSequenceNr(String persistenceId);

    /** Feeds the events between two sequence numbers, both included, that are not deleted to a consumer, in order and on a thread of the store. */
    public abstract void replay(
            String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer);

    /** The place in the log behind which the events stand that were stored since about then. */
    public abstract EventOffset offsetAt(Instant time);

    /**
     * The next events of a type, some hundred at most.
     *
     * @throws IllegalArgumentException if the offset is none of this store
     */
    public abstract EventPage readEvents(String entityType, EventOffset after);

    @Override
    public void close() {}

    /** What the store answers in the time that is left. */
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

    /** A consumer that ends a replay for which nobody waits any more. */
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
