package dev.muster.benchmarks.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.RecoveryCompleted;
import scala.Option;

/** A persistent actor that stores one event after the other from {@link Begin} on, each after the one before was acknowledged. */
final class WriterNode extends AbstractPersistentActor {
    private final String id;
    private final Log log;
    private final List<String> recovered = new ArrayList<>();
    private long endNanos;
    private long askedNanos;
    private int last;

    /** Store events until then. */
    record Begin(long endNanos) {}

    /** What became of one actor; it completes {@code done} when it stores nothing more, be it because it was refused. */
    record Log(
            String name,
            CompletableFuture<List<String>> recovered,
            List<String> acknowledged,
            List<Integer> tookMicros,
            CompletableFuture<Boolean> done) {
        static Log of(String name) {
            return new Log(
                    name,
                    new CompletableFuture<>(),
                    new CopyOnWriteArrayList<>(),
                    new ArrayList<>(),
                    new CompletableFuture<>());
        }
    }

    private WriterNode(String id, Log log) {
        this.id = id;
        this.log = log;
    }

    static Props props(String id, Log log) {
        return Props.create(WriterNode.class, () -> new WriterNode(id, log));
    }

    @Override
    public String persistenceId() {
        return id;
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(String.class, recovered::add)
                .match(RecoveryCompleted.class, done -> log.recovered().complete(recovered))
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Begin.class, begin -> {
                    endNanos = begin.endNanos();
                    next();
                })
                .build();
    }

    private void next() {
        if (System.nanoTime() - endNanos >= 0) {
            log.done().complete(true);
            return;
        }
        last++;
        askedNanos = System.nanoTime();
        persist(log.name() + " " + last, event -> {
            log.tookMicros().add((int) ((System.nanoTime() - askedNanos) / 1000));
            if (!log.name().isEmpty()) {
                log.acknowledged().add(event);
            }
            self().tell(new Begin(endNanos), self());
        });
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        log.done().complete(false);
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
        log.recovered().completeExceptionally(cause);
    }
}
