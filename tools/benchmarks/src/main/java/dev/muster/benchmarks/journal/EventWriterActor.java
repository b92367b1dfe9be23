package dev.muster.benchmarks.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.RecoveryCompleted;
import scala.Option;

/**
 * A persistent actor that, after receiving {@link WriteUntil}, persists events in sequence. It starts each write when
 * the previous one is acknowledged.
 */
final class EventWriterActor extends AbstractPersistentActor {
    private final String id;
    private final WriterResults results;
    private final List<String> recovered = new ArrayList<>();
    private long endNanos;
    private long writeStartNanos;
    private int lastEventNumber;

    /** Makes the actor persist events until {@code endNanos}. */
    record WriteUntil(long endNanos) {}

    /**
     * The results of one writer. {@code done} completes with true when the time is up, or with false when a write
     * fails. Acknowledged events are recorded only if the name is not empty.
     */
    record WriterResults(
            String name,
            CompletableFuture<List<String>> recovered,
            List<String> acknowledged,
            List<Integer> latenciesMicros,
            CompletableFuture<Boolean> done) {
        static WriterResults of(String name) {
            return new WriterResults(
                    name,
                    new CompletableFuture<>(),
                    new CopyOnWriteArrayList<>(),
                    new ArrayList<>(),
                    new CompletableFuture<>());
        }
    }

    private EventWriterActor(String id, WriterResults results) {
        this.id = id;
        this.results = results;
    }

    static Props props(String id, WriterResults results) {
        return Props.create(EventWriterActor.class, () -> new EventWriterActor(id, results));
    }

    @Override
    public String persistenceId() {
        return id;
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(String.class, recovered::add)
                .match(RecoveryCompleted.class, done -> results.recovered().complete(recovered))
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(WriteUntil.class, command -> {
                    endNanos = command.endNanos();
                    persistNext();
                })
                .build();
    }

    private void persistNext() {
        if (System.nanoTime() - endNanos >= 0) {
            results.done().complete(true);
            return;
        }
        lastEventNumber++;
        writeStartNanos = System.nanoTime();
        persist(results.name() + " " + lastEventNumber, event -> {
            results.latenciesMicros().add((int) ((System.nanoTime() - writeStartNanos) / 1000));
            if (!results.name().isEmpty()) {
                results.acknowledged().add(event);
            }
            self().tell(new WriteUntil(endNanos), self());
        });
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        results.done().complete(false);
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
        results.recovered().completeExceptionally(cause);
    }
}
