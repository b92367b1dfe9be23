package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.serialization.Serialization;
import scala.concurrent.Future;

/** What one actor hands over to a journal at once, ready to be stored as a whole; what cannot be serialized is rejected alone. */
public final class SerializedWrites {
    private final List<Optional<Exception>> results = new ArrayList<>();
    private final List<SerializedEvent> events = new ArrayList<>();
    private String persistenceId = "";

    /** Encodes the writes, and counts those that are rejected. */
    public SerializedWrites(Iterable<AtomicWrite> writes, Serialization serialization, JournalMetrics metrics) {
        for (AtomicWrite write : writes) {
            persistenceId = write.persistenceId();
            try {
                events.addAll(SerializedEvent.serializeAll(write, serialization));
                results.add(Optional.empty());
            } catch (Exception unserializable) { // whatever a user's serializer throws rejects this write alone
                metrics.countRejected();
                results.add(Optional.of(unserializable));
            }
        }
    }

    /** Has the events stored, if there are any left, by a function of the persistence id and the events; then gives Pekko the verdicts. */
    public Future<Iterable<Optional<Exception>>> storeWith(
            BiFunction<String, List<SerializedEvent>, CompletableFuture<?>> store) {
        return PluginFutures.toScala(
                events.isEmpty()
                        ? CompletableFuture.completedFuture(results)
                        : store.apply(persistenceId, events).thenApply(stored -> results));
    }

    /** Counts a write of so many events, or a deletion, by its outcome. */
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
