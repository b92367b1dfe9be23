package dev.muster.runtime.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.StoredSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads entities through {@link StoreReader}s. Events are collected in bounded pages, so that the application's code
 * never runs on a store's threads, and a long history is not limited by the time that one reader has. Thread safe.
 */
record ReaderSource(DatabaseStore store) implements CommittedStates.Source {
    private static final int MAX_PAGE_EVENTS = 5000;
    static final int MAX_PAGE_BYTES = 1 << 20;

    @Override
    public CommittedStates.Revision readState(String persistenceId) {
        StoreReader.StateVersion state = read(reader -> reader.readStateVersion(persistenceId));
        return new CommittedStates.Revision(state.revision(), state.value());
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId) {
        return read(reader -> reader.readNewestSnapshot(snapshotId));
    }

    @Override
    public long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        Page page = new Page();
        OptionalLong end = fill(page, (reader, into) -> reader.replayToEnd(persistenceId, fromSequenceNr, into));
        long highest = end.orElseGet(() -> read(reader -> reader.readHighestSequenceNr(persistenceId)));
        page.events().forEach(consumer);
        while (end.isEmpty()) {
            long next = page.lastSequenceNr() + 1;
            page = new Page();
            end = fill(page, (reader, into) -> {
                reader.replay(persistenceId, next, highest, into);
                return highest;
            });
            page.events().forEach(consumer);
        }
        return highest;
    }

    /** Returns the result of a replay, or empty if it has ended early because the page is full. */
    private OptionalLong fill(Page page, ToLongBiFunction<StoreReader, Page> replay) {
        try {
            return OptionalLong.of(read(reader -> replay.applyAsLong(reader, page)));
        } catch (RuntimeException failed) {
            if (page.isFull()) {
                return OptionalLong.empty();
            }
            throw failed;
        }
    }

    private <T> T read(Function<StoreReader, T> query) {
        try (StoreReader reader = store.openReader()) {
            return query.apply(reader);
        }
    }

    /** Ends a replay by throwing when it has no room for the next event. */
    private static final class Page implements Consumer<PersistentRepr> {
        @GuardedBy("this")
        private final List<PersistentRepr> events = new ArrayList<>();

        @GuardedBy("this")
        private long bytes;

        @GuardedBy("this")
        private boolean isFull;

        @Override
        public synchronized void accept(PersistentRepr event) {
            isFull |= events.size() >= MAX_PAGE_EVENTS || bytes >= MAX_PAGE_BYTES;
            if (isFull) {
                throw new IllegalStateException("the page is full");
            }
            events.add(event);
            bytes += StoredSizes.eventBytesOf(event.payload());
        }

        synchronized boolean isFull() {
            return isFull;
        }

        synchronized long lastSequenceNr() {
            return events.get(events.size() - 1).sequenceNr();
        }

        synchronized List<PersistentRepr> events() {
            return List.copyOf(events);
        }
    }
}
