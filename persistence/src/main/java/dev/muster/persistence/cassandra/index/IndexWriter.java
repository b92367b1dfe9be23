package dev.muster.persistence.cassandra.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.index.EventIndex.Told;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Adds events to the {@link EventIndex} while they are being stored. A write is acknowledged only once it is stored
 * and indexed, and the second of its entry was still open after both. Thread safe.
 *
 * <p>Not each write asks whether its second is open: an answer counts for {@link #VALID}, as whoever closes a second waits longer than that
 * before reading it.
 */
public final class IndexWriter {
    /** For how long the answer to which second is closed may be used. */
    static final Duration VALID = Duration.ofMillis(200);

    private final EventIndex index;
    private final Clock clock;
    private final Map<String, Look> looks = new ConcurrentHashMap<>();

    public IndexWriter(EventIndex index, Clock clock) {
        this.index = index;
        this.clock = clock;
    }

    /**
     * A question for the last closed second of a type.
     *
     * @param before the answer to the question before
     */
    private record Look(long beganNanos, long before, CompletableFuture<Long> closed) {
        boolean isValid(long nowNanos) {
            return nowNanos - beganNanos < VALID.toNanos() && !closed.isCompletedExceptionally();
        }

        /** As far as is known by now. */
        long known() {
            return closed.isCompletedExceptionally() ? before : closed.getNow(before);
        }
    }

    /**
     * Indexes events with consecutive numbers, the last ones of their id, while {@code storing} stores them; done when
     * both are.
     */
    public CompletableFuture<Boolean> tell(
            WriteClock writeClock, long first, long last, CompletableFuture<Boolean> storing) {
        return tell(index::tell, writeClock, first, last, storing, 0);
    }

    /** Indexes the last write of a recovered entity again, because its writer may have died before indexing it. */
    public CompletableFuture<Boolean> tellAgain(WriteClock writeClock, long first, long last, long storedMillis) {
        return tell(told -> index.tellAgain(told, storedMillis), writeClock, first, last, completedFuture(true), 0);
    }

    private CompletableFuture<Boolean> tell(
            Function<Told, CompletableFuture<Boolean>> insert,
            WriteClock writeClock,
            long first,
            long last,
            CompletableFuture<Boolean> storing,
            int failures) {
        String type = writeClock.type();
        long open = Math.max(clock.millis() / 1000, look(type).known() + 1);
        // If seconds are closed before an entry can be written, a later one gives more time.
        long second = writeClock.secondFrom(open + failures / 2);
        CompletableFuture<Boolean> telling = insert.apply(new Told(second, writeClock.persistenceId(), first, last));
        // In this order, as what became of the events matters more to their writer if both fail.
        return storing.thenCombine(telling, (stored, told) -> stored)
                .thenCompose(stored -> look(type).closed())
                .thenCompose(closed -> second > closed
                        ? completedFuture(true)
                        : tell(insert, writeClock, first, last, storing, failures + 1));
    }

    private Look look(String type) {
        long nowNanos = clock.nanos();
        Look known = looks.get(type);
        if (known != null && known.isValid(nowNanos)) {
            return known;
        }
        Look look = new Look(nowNanos, known == null ? 0 : known.known(), index.closed(type));
        looks.put(type, look);
        return look;
    }
}
