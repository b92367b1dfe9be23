package dev.muster.persistence.health;

import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Metrics of the journal and the state store of one actor system. Counters start at zero when the system starts.
 * Applications use the accessors; the {@code count} and {@code record} methods are for store plugins. Thread safe.
 */
public final class JournalMetrics implements Extension {
    private static final PerSystemExtensionId<JournalMetrics> ID =
            new PerSystemExtensionId<>(system -> new JournalMetrics());

    private final LongAdder writtenEvents = new LongAdder();
    private final LongAdder writtenStates = new LongAdder();
    private final LongAdder fencedWrites = new LongAdder();
    private final LongAdder failedWrites = new LongAdder();
    private final LongAdder rejectedWrites = new LongAdder();
    private final LongAdder unclearWrites = new LongAdder();
    private final LongAdder writers = new LongAdder();

    private volatile Duration clockSkew = Duration.ZERO;

    private JournalMetrics() {}

    /** Returns the metrics of a classic or typed actor system. */
    public static JournalMetrics of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the number of events that were stored and acknowledged. */
    public long writtenEvents() {
        return writtenEvents.sum();
    }

    /** Returns the number of acknowledged writes and deletions of durable states. */
    public long writtenStates() {
        return writtenStates.sum();
    }

    /**
     * Returns the number of writes and deletions that failed with {@link FencedException} or
     * {@link RevisionConflictException}.
     */
    public long fencedWrites() {
        return fencedWrites.sum();
    }

    /**
     * Returns the number of writes and deletions that failed for any other reason, such as a locked, full, damaged or
     * overloaded store.
     */
    public long failedWrites() {
        return failedWrites.sum();
    }

    /** Returns the number of writes that were rejected because an event or a state could not be serialized. */
    public long rejectedWrites() {
        return rejectedWrites.sum();
    }

    /**
     * Returns how often a write or deletion had an unknown outcome, typically after a timeout, and was retried to
     * determine it.
     */
    public long unclearWrites() {
        return unclearWrites.sum();
    }

    /**
     * Returns how far this node's clock is ahead of the store's servers; negative if it is behind, and zero within half
     * a second.
     */
    public Duration clockSkew() {
        return clockSkew;
    }

    /** Records the latest measurement of {@link #clockSkew}. Called by store plugins. */
    public void recordClockSkew(Duration skew) {
        clockSkew = skew;
    }

    /**
     * Returns the number of entities that have recovered through this node's journal and have not stopped yet. Each of
     * them is the current writer of its persistence id on this node.
     */
    public long writers() {
        return writers.sum();
    }

    /**
     * Adjusts {@link #writers}, the number of entities that are currently writing through this node's journal. Called
     * by journals.
     *
     * @param delta positive when entities are activated, negative when they stop
     */
    public void countWriters(int delta) {
        writers.add(delta);
    }

    /** Adds to {@link #writtenEvents}. Called by journals. */
    public void countWritten(long events) {
        writtenEvents.add(events);
    }

    /** Increments {@link #writtenStates}. Called by state stores. */
    public void countWrittenState() {
        writtenStates.increment();
    }

    /** Increments {@link #fencedWrites} or {@link #failedWrites}, depending on the cause. Called by store plugins. */
    public void countFailure(Throwable cause) {
        boolean isConflict = cause instanceof FencedException || cause instanceof RevisionConflictException;
        (isConflict ? fencedWrites : failedWrites).increment();
    }

    /** Counts a write that could not be serialized in {@link #rejectedWrites}. Called by store plugins. */
    public void countRejected() {
        rejectedWrites.increment();
    }

    /**
     * Counts a write whose outcome was unknown, typically after a timeout, in {@link #unclearWrites}. Called by store
     * plugins.
     */
    public void countUnclear() {
        unclearWrites.increment();
    }
}
