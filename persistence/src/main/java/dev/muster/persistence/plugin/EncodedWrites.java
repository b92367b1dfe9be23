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
public final class EncodedWrites {
    private final List<Optional<Exception>> verdicts = new ArrayList<>();
    private final List<EncodedEvent> events = new ArrayList<>();
    private String persistenceId = "";

    /** Encodes the writes, and counts those that are rejected. */
    public EncodedWrites(Iterable<AtomicWrite> writes, Serialization serialization, JournalMetrics metrics) {
        for (AtomicWrite write : writes) {
            persistenceId = write.persistenceId();
            try {
                events.addAll(EncodedEvent.allOf(write, serialization));
                verdicts.add(Optional.empty());
            } catch (Exception unserializable) { // whatever a user's serializer throws rejects this write alone
                metrics.countRejected();
                verdicts.add(Optional.of(unserializable));
            }
        }
    }

    /** Has the events stored, if there are any left, by a function of the persistence id and the events; then gives Pekko the verdicts. */
    public Future<Iterable<Optional<Exception>>> storedBy(
            BiFunction<String, List<EncodedEvent>, CompletableFuture<?>> store) {
        return Stages.forPekko(
                events.isEmpty()
                        ? CompletableFuture.completedFuture(verdicts)
                        : store.apply(persistenceId, events).thenApply(stored -> verdicts));
    }

    /** Counts a write of so many events, or a deletion, by its outcome. */
    public static <T> CompletableFuture<T> counted(JournalMetrics metrics, CompletableFuture<T> write, int events) {
        return write.whenComplete((done, failure) -> {
            if (failure == null) {
                metrics.countWritten(events);
            } else {
                metrics.countFailure(Stages.cause(failure));
            }
        });
    }
}
