package dev.muster.benchmarks.load;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/** The entity under load on the Muster side. */
@Wire("Counter")
public final class CounterEntity extends Entity<CounterEntity> {
    private final long activatedNanos = System.nanoTime();
    private long total;

    /** What a counter is sent. */
    public sealed interface Command<R> extends Request<CounterEntity, R> permits Add, Note, Ask, Locate, Since {}

    /** Sixteen bytes that are counted. */
    public record Add(long sender, long sequence) implements Command<Void> {}

    /** The same with the time at which it was sent. */
    public record Note(long sender, long sequence, long sentNanos) implements Command<Void> {}

    /** Sixteen bytes that are counted and answered with the total. */
    public record Ask(long sender, long sequence) implements Command<Long> {}

    /** Answered with the id of the process. */
    public record Locate() implements Command<Long> {}

    /** Answered with when it came into memory, by the clock that all processes of this machine share. */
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
