package dev.muster.entities.pipe;

import dev.muster.entities.behavior.PipeTarget;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Sends the outcome of a detached pipe to its entity. It travels as a tell, so it waits for a store, a lease or a
 * rollout, and follows further moves. Thread safe.
 */
record ResultSender(NodePipeSink pipe) {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** Converts the outcome to a request and sends it. One that cannot be encoded becomes a failure of the pipe. */
    void send(Supplier<Object> outcome) {
        try {
            Object request = convert(outcome);
            RequestDelivery tell;
            try {
                tell = toTell(request);
            } catch (UnserializableMessage unserializable) {
                tell = toTell(convert(
                        pipe.unknownOutcome("cannot receive the result of a pipe: " + unserializable.getMessage())));
            }
            offer(tell);
        } catch (Throwable thrown) { // The pipe's functions are user code, and a failure without a function ends here.
            giveUp(thrown);
        }
    }

    /** The instance has stopped, so only the functions of its other pipes may still use its fields. */
    private Object convert(Supplier<Object> outcome) {
        synchronized (pipe.origin().instance()) {
            return Objects.requireNonNull(
                    pipe.mailbox().runInContext(pipe.origin().context(), outcome),
                    "a pipe must produce a request, produced null");
        }
    }

    RequestDelivery toTell(Object request) {
        return target().toPipeResult(
                        request,
                        pipe.origin().context(),
                        pipe.trace(),
                        pipe.origin().instance().describePipeResult());
    }

    void offer(RequestDelivery tell) {
        try {
            try {
                target().sendPipeResult(tell);
                entities().detachedPipes().remove(pipe);
            } catch (Overloaded full) {
                entities().scheduleOnce(RETRY_DELAY, () -> offer(tell));
            }
        } catch (RuntimeException stopped) {
            giveUp(stopped);
        }
    }

    private void giveUp(Throwable cause) {
        entities().counters().undeliveredRequests.increment();
        entities().detachedPipes().remove(pipe);
        pipe.mailbox().logFailure(LOG, "has stopped, and a pipe that it started has produced no request for it", cause);
    }

    private PipeTarget target() {
        return pipe.origin()
                .instance()
                .behavior()
                .pipeTarget(entities().typeContext().protocol().entityClass());
    }

    private LocalEntities entities() {
        return pipe.mailbox().entities();
    }
}
