package dev.muster.runtime.view;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.StoredSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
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
        long highest = read(reader -> reader.readHighestSequenceNr(persistenceId));
        for (long next = fromSequenceNr; next <= highest; ) {
            Page page = new Page();
            try (StoreReader reader = store.openReader()) {
                reader.replay(persistenceId, next, highest, page);
            } catch (RuntimeException failed) {
                if (!page.isFull()) {
                    throw failed;
                }
            }
            List<PersistentRepr> events = page.events();
            events.forEach(consumer);
            next = page.isFull() ? events.get(events.size() - 1).sequenceNr() + 1 : Long.MAX_VALUE;
        }
        return highest;
    }

    private <T> T read(Function<StoreReader, T> query) {
        try (StoreReader reader = store.openReader()) {
            return query.apply(reader);
        }
    }

    /** Ends a replay by throwing when it has no room for the next event. */
    private static final class Page implements Consumer<PersistentRepr> {
        private final List<PersistentRepr> events = new ArrayList<>();
        private long bytes;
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

        synchronized List<PersistentRepr> events() {
            return List.copyOf(events);
        }
    }
}
