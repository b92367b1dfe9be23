package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.store.SerializedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.serialization.Serialization;
import scala.concurrent.Future;

/**
 * The serialized form of the writes that one actor submits to a journal in one call. They are stored atomically, except
 * that a write which cannot be serialized is rejected individually.
 */
public final class SerializedWrites {
    private final List<Optional<Exception>> results = new ArrayList<>();
    private final List<SerializedEvent> events = new ArrayList<>();
    private String persistenceId = "";

    /** Serializes the writes, and counts those that are rejected. */
    public SerializedWrites(Iterable<AtomicWrite> writes, Serialization serialization, JournalMetrics metrics) {
        for (AtomicWrite write : writes) {
            persistenceId = write.persistenceId();
            try {
                events.addAll(SerializedEvent.serializeAll(write, serialization));
                results.add(Optional.empty());
            } catch (Exception unserializable) { // Any exception from a user's serializer rejects only this write.
                metrics.countRejected();
                results.add(Optional.of(unserializable));
            }
        }
    }

    /**
     * Passes the persistence id and the serialized events, if there are any, to {@code store}. Then returns the result
     * of each write in the form that Pekko expects: empty for success, or the serialization error.
     */
    public Future<Iterable<Optional<Exception>>> storeWith(
            BiFunction<String, List<SerializedEvent>, CompletableFuture<?>> store) {
        return PluginFutures.toScala(
                events.isEmpty()
                        ? CompletableFuture.completedFuture(results)
                        : store.apply(persistenceId, events).thenApply(stored -> results));
    }

    /** Updates the metrics when a write completes. For a deletion, {@code eventCount} is 0. */
    public static <T> CompletableFuture<T> recordMetrics(
            JournalMetrics metrics, CompletableFuture<T> write, int eventCount) {
        return write.whenComplete((done, failure) -> {
            if (failure == null) {
                metrics.countWritten(eventCount);
            } else {
                metrics.countFailure(PluginFutures.unwrap(failure));
            }
        });
    }
}
