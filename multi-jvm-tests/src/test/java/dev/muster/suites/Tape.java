package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.io.Serializable;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stores the last message number of each sender, and counts gaps and duplicate or reordered messages across
 * activations.
 */
public final class Tape extends EventSourcedEntity<Tape, Tape.Heard, Tape.Told> {
    public sealed interface Command<R> extends Request<Tape, R> permits Tell, Read {}

    /** A message with its sender's sequence number, which starts at 1. */
    public record Tell(String sender, long number) implements Command<Void> {}

    public record Read() implements Command<Heard> {}

    public record Told(String sender, long number) {}

    /**
     * A summary of the received messages.
     *
     * @param last the highest number from each sender
     * @param gaps how often numbers were skipped
     * @param repeats how often a message was a duplicate or arrived after a later one
     */
    public record Heard(Map<String, Long> last, long gaps, long repeats) implements Serializable {
        Heard after(Told told) {
            long expected = last.getOrDefault(told.sender(), 0L) + 1;
            Map<String, Long> next = new TreeMap<>(last);
            next.merge(told.sender(), told.number(), Math::max);
            return new Heard(
                    next, gaps + (told.number() > expected ? 1 : 0), repeats + (told.number() < expected ? 1 : 0));
        }
    }

    public Tape() {
        super(new Heard(Map.of(), 0, 0));
        on(Tell.class, tell -> persist(new Told(tell.sender(), tell.number())).thenDone());
        on(Read.class, read -> reply(state()));
    }

    @Override
    protected Heard apply(Heard heard, Told told) {
        return heard.after(told);
    }
}
