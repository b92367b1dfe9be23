package dev.muster.sharding.bridge;

import dev.muster.entities.behavior.MessageForwarder;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.List;

/**
 * An entity that forwards messages exactly once on behalf of a source that is not an entity, such as a consumer. The
 * source numbers each group of messages and may submit it repeatedly. The forwarder stores the number in the same write
 * that adds the messages to its outbox, so it can ignore duplicates.
 */
@Wire(Forwarder.TYPE_NAME)
public final class Forwarder extends DurableEntity<Forwarder, Forwarder.Position> implements MessageForwarder {
    public static final String TYPE_NAME = "muster-forwarder";

    /**
     * A position in the source's sequence, ordered by run and then by number.
     *
     * @param run increases each time the source starts over
     * @param number the sequence number within that run
     */
    @Wire("Position")
    public record Position(long run, long number) {
        public boolean isAfter(Position other) {
            return run > other.run || (run == other.run && number > other.number);
        }
    }

    /** Forwards the messages, unless the forwarder has already reached the given position. */
    @Wire("Forward")
    public record Forward(Position at, List<ForwardedMessage> letters) implements Request<Forwarder, Void> {
        public Forward {
            letters = List.copyOf(letters);
        }
    }

    /** Queries the last position whose messages were accepted. */
    @Wire("Reached")
    public record Reached() implements Request<Forwarder, Position> {}

    public Forwarder() {
        super(new Position(0, 0));
        onQuery(Reached.class, reached -> reply(state()));
        on(Forward.class, forward -> {
            if (!forward.at().isAfter(state())) {
                return done();
            }
            Persisted<Position> next = save(forward.at());
            for (ForwardedMessage forwarded : forward.letters()) {
                forwarded.addTo(next, "");
            }
            return next.thenDone();
        });
    }
}
