package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.PipedReply;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.Input;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The mailbox message for a completed pipe: where it was started, the request that it produced, and its trace
 * context. The simple name of this class is a documented metric and span label, so it must not change.
 *
 * @param countedBy the instance that counts this pipe as pending
 */
public record Piped(NodePipeSink sink, Supplier<Object> request, String trace, EntityInstance countedBy)
        implements FeatureInput {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    @Override
    public Input kind() {
        return Input.OwnWork.PIPE_RESULT;
    }

    @Override
    public boolean isEarlierResult() {
        return sink.isInstanceStopped();
    }

    @Override
    public boolean isStartWork() {
        return sink.origin().isStartWork();
    }

    @Override
    public boolean isObsolete() {
        return sink.isObsolete();
    }

    @Override
    public void discard() {
        sink.origin().owner().detach(sink);
    }

    @Override
    public void handle(EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        sink.origin().owner().onResultDequeued(sink);
        if (isObsolete()) {
            discard();
        } else if (!mailbox.hasLease()) {
            mailbox.tellAfter(NO_LEASE_DELAY, this);
        } else if (instance.isThrottled(Piped.class)) {
            mailbox.tellAfter(THROTTLE_DELAY, this);
        } else {
            sink.origin().owner().onPipeEnded(this);
            if (countedBy != instance) { // Otherwise it would end the wait for one of this instance's own pipes.
                instance.behavior().adoptPipe();
            }
            ResultTurn turn = new ResultTurn(instance, this);
            turn.perform(turn.runHandler(Piped.class, trace, sink.origin().context(), turn::receive));
            if (turn.produced instanceof PipedReply reply && reply.isOutcomeUnknown()) {
                mailbox.logFailure(
                        LOG,
                        "has no reply, because the stage of replyWhenComplete failed",
                        Objects.requireNonNull(reply.failure()));
            }
        }
    }

    private static final class ResultTurn extends Turn {
        private final Piped result;
        private boolean hasRequest;
        private @Nullable Object produced;

        ResultTurn(EntityInstance instance, Piped result) {
            super(instance, result);
            this.result = result;
        }

        List<BehaviorOutput> receive() {
            return instance().behavior().receivePiped(() -> {
                produced = result.request.get();
                hasRequest = true;
                return produced;
            });
        }

        @Override
        protected boolean keepsResult() {
            return result.sink.needsDelivery();
        }

        @Override
        protected @Nullable RequestDelivery asWaitingRequest() {
            try {
                return produced != null && keepsResult() ? new ResultSender(result.sink).toTell(produced) : null;
            } catch (UnserializableMessage unserializable) {
                return null;
            }
        }

        @Override
        protected void onLeaseLost() {
            PipesAndTimers.countAsUndelivered(result.sink);
        }

        @Override
        protected void onWriteFailed(String description, Throwable cause) {
            PipesAndTimers.countAsUndelivered(result.sink);
        }

        /**
         * The pipes of one instance often fail together, which counts as one failure. But if each start adds pipes, their
         * results would cause ever more restarts, so only a backoff can pace those.
         */
        @Override
        protected boolean skipsBackoff() {
            return result.isEarlierResult()
                    && !(result.isStartWork() && instance().behavior().hasPendingPipes());
        }

        /**
         * Until a result has become a request, only the code of the instance that started the pipe has run. A restart
         * adds nothing if that instance has stopped, or is about to.
         */
        @Override
        protected boolean failsInstance() {
            return hasRequest || !(result.sink.isInstanceStopped() || result.sink.isAbandoned());
        }
    }
}
