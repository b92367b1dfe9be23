package dev.muster.benchmarks.load;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/** The Muster entity that receives the benchmark load. */
@Wire("Counter")
public final class CounterEntity extends Entity<CounterEntity> {
    private final long activatedNanos = System.nanoTime();
    private long total;

    /** The requests that this entity accepts. */
    public sealed interface Command<R> extends Request<CounterEntity, R> permits Add, Note, Ask, Locate, Since {}

    /** A one-way message with a 16-byte payload, whose arrival is counted. */
    public record Add(long sender, long sequence) implements Command<Void> {}

    /** A one-way message with its send time, whose arrival is logged. */
    public record Note(long sender, long sequence, long sentNanos) implements Command<Void> {}

    /** A request with a 16-byte payload. It increments the total and returns it. */
    public record Ask(long sender, long sequence) implements Command<Long> {}

    /** Returns the id of the process that hosts the entity. */
    public record Locate() implements Command<Long> {}

    /**
     * Returns the entity's activation time from {@code System.nanoTime()}, which all processes on the machine share.
     */
    public record Since() implements Command<Long> {}

    CounterEntity(MessageSink sink) {
        on(Add.class, add -> {
            total++;
            sink.counters().increment(add.sender());
            return done();
        });
        on(Note.class, note -> {
            total++;
            sink.arrivalListener().onArrival(id(), note.sender(), note.sequence(), note.sentNanos());
            return done();
        });
        on(Ask.class, ask -> {
            total++;
            return reply(total);
        });
        on(Locate.class, locate -> reply(ProcessHandle.current().pid()));
        on(Since.class, since -> reply(activatedNanos));
    }
}
