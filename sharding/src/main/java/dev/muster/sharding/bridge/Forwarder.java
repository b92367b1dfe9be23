package dev.muster.sharding.bridge;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.List;

/**
 * Sends on what one source has for other entities. The source numbers it, and may bring it again: each number counts once, as what is sent is stored
 * together with the number.
 */
@Wire(Forwarder.TYPE_NAME)
public final class Forwarder extends DurableEntity<Forwarder, Forwarder.Position> {
    static final String TYPE_NAME = "muster-forwarder";

    /**
     * How far the source has come.
     *
     * @param run how often it has begun anew
     * @param number its last one in that run
     */
    @Wire("Position")
    public record Position(long run, long number) {
        /** Whether this is later. */
        public boolean isAfter(Position other) {
            return run > other.run || (run == other.run && number > other.number);
        }
    }

    /** Sends letters, unless the source has come so far before. */
    @Wire("Forward")
    public record Forward(Position at, List<ForwardedMessage> letters) implements Request<Forwarder, Void> {
        public Forward {
            letters = List.copyOf(letters);
        }
    }

    /** How far the source has come. */
    @Wire("Reached")
    public record Reached() implements Request<Forwarder, Position> {}

    /** One that has sent nothing. */
    public Forwarder() {
        super(new Position(0, 0));
        on(Reached.class, reached -> reply(state()));
        on(Forward.class, forward -> {
            if (!forward.at().isAfter(state())) {
                return done();
            }
            Persisted<Position> next = save(forward.at());
            for (ForwardedMessage forwarded : forward.letters()) {
                next = next.thenSend(forwarded.toReceiverRef(), forward);
            }
            return next.thenDone();
        });
    }
}
