package dev.muster.runtime.view;

import dev.muster.persistence.reading.DamagedDataException;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.StoredSizes;
import java.io.NotSerializableException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Marks the failures of a store, which are temporary, unlike those of an entity's data or code.
 */
record MarkingSource(CommittedStates.Source source, Listener listener) implements CommittedStates.Source {
    private static final int MAX_CAUSES = 10;

    /** Tells the time in the store from the time in the application's code. */
    interface Listener {
        void onWaiting();

        /** Receives the size of each event before it is applied, and 0 at the end of each read. */
        void onRead(long eventBytes);
    }

    static final class StoreFailedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private StoreFailedException(Exception cause) {
            super(Failures.describe(cause), cause);
        }
    }

    @Override
    public CommittedStates.Revision readState(String persistenceId) {
        return mark(() -> source.readState(persistenceId));
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId) {
        return mark(() -> source.readNewestSnapshot(snapshotId));
    }

    @Override
    public long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        return mark(() -> source.replay(persistenceId, fromSequenceNr, event -> {
            listener.onRead(StoredSizes.eventBytesOf(event.payload()));
            consumer.accept(event);
            listener.onWaiting();
        }));
    }

    private <T> T mark(Supplier<T> read) {
        listener.onWaiting();
        try {
            return read.get();
        } catch (Exception failed) { // Serializers throw checked exceptions undeclared.
            if (isCorruptPayload(failed)) {
                throw new IllegalStateException("a stored payload is corrupt: " + failed, failed);
            }
            throw new StoreFailedException(failed);
        } finally {
            listener.onRead(0);
        }
    }

    private static boolean isCorruptPayload(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
            if (cause instanceof NotSerializableException || cause instanceof DamagedDataException) {
                return true;
            }
        }
        return false;
    }
}
