package dev.muster.persistence;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Counters of the journal and the state store of one actor system, since its start. Any thread may read and raise them. */
public final class JournalMetrics implements Extension {
    private static final Id ID = new Id();

    private final LongAdder writtenEvents = new LongAdder();
    private final LongAdder writtenStates = new LongAdder();
    private final LongAdder fencedWrites = new LongAdder();
    private final LongAdder failedWrites = new LongAdder();
    private final LongAdder rejectedWrites = new LongAdder();
    private final LongAdder unclearWrites = new LongAdder();
    private final LongAdder writers = new LongAdder();

    private volatile Duration clockSkew = Duration.ZERO;

    private JournalMetrics() {}

    /** The counters of an actor system, classic or typed. */
    public static JournalMetrics of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Events that were stored and acknowledged. */
    public long writtenEvents() {
        return writtenEvents.sum();
    }

    /** States that were stored or deleted, and acknowledged. */
    public long writtenStates() {
        return writtenStates.sum();
    }

    /** Writes and deletions refused because another node had taken the fence, or had written in between. */
    public long fencedWrites() {
        return fencedWrites.sum();
    }

    /** Writes and deletions that failed for another reason: store busy, full, broken or overloaded. */
    public long failedWrites() {
        return failedWrites.sum();
    }

    /** Writes rejected because an event or a state could not be serialized. */
    public long rejectedWrites() {
        return rejectedWrites.sum();
    }

    /** Writes and deletions of which the store did not say in time what became of them, so that it was asked. */
    public long unclearWrites() {
        return unclearWrites.sum();
    }

    /** Returns how far this node's clock is ahead of the store's servers; negative if it is behind, and zero within half a second. */
    public Duration clockSkew() {
        return clockSkew;
    }

    /** Records the latest measurement; for stores. */
    public void recordClockSkew(Duration skew) {
        clockSkew = skew;
    }

    /** Entities whose events are written from here, each of which the journal remembers while it is in memory. */
    public long writers() {
        return writers.sum();
    }

    /** Counts entities that came into memory, or those that left it as less than none; for journals. */
    public void countWriters(int delta) {
        writers.add(delta);
    }

    /** Counts acknowledged events; for journals. */
    public void countWritten(long events) {
        writtenEvents.add(events);
    }

    /** Counts one acknowledged state; for state stores. */
    public void countWrittenState() {
        writtenStates.increment();
    }

    /** Counts one write that did not succeed, by its cause; for journals and state stores. */
    public void countFailure(Throwable cause) {
        boolean isConflict = cause instanceof FencedException || cause instanceof RevisionConflictException;
        (isConflict ? fencedWrites : failedWrites).increment();
    }

    /** Counts one write with something that could not be serialized; for journals and state stores. */
    public void countRejected() {
        rejectedWrites.increment();
    }

    /** Counts one write of which the store has to be asked what became of it. */
    public void countUnclear() {
        unclearWrites.increment();
    }

    private static final class Id extends AbstractExtensionId<JournalMetrics> {
        @Override
        public JournalMetrics createExtension(ExtendedActorSystem system) {
            return new JournalMetrics();
        }
    }
}
