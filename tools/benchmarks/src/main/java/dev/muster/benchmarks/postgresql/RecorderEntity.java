package dev.muster.benchmarks.postgresql;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/** An event-sourced entity that persists the text of each request. Its state is the number of its events. */
@Wire("Recorder")
public final class RecorderEntity extends EventSourcedEntity<RecorderEntity, Long, RecorderEntity.Recorded> {
    /** The requests that a recorder accepts. Each returns the number of events. */
    public sealed interface Command<R> extends Request<RecorderEntity, R> permits Append, Count {}

    /** Persists one event. */
    public record Append(String text) implements Command<Long> {}

    /** Persists nothing. */
    public record Count() implements Command<Long> {}

    /** The event that holds a request's text. */
    public record Recorded(String text) {}

    /** Creates a recorder without events. */
    public RecorderEntity() {
        super(0L);
        on(Append.class, append -> persist(new Recorded(append.text())).thenReply(count -> count));
        on(Count.class, ask -> reply(state()));
    }

    @Override
    protected Long apply(Long count, Recorded event) {
        return count + 1;
    }
}
