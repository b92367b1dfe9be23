package dev.muster.sharding.core.pipe;

import dev.muster.sharding.core.entity.EntityFeature;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.core.entity.FeatureInput;
import dev.muster.sharding.core.entity.Turn;
import dev.muster.sharding.core.lifecycle.Input;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The mailbox message for a completed pipe: where it was started, the request that it produced, and its trace
 * context. The simple name of this class is a documented metric and span label, so it must not change.
 *
 * @param numberAtArrival the {@linkplain PipesAndTimers number} of the instance that was current when the pipe ended
 * @param countedBy the instance that counts this pipe as pending
 */
public record Piped(
        NodePipeSink sink,
        Supplier<Object> request,
        String trace,
        int numberAtArrival,
        boolean hasAwaitedResend,
        EntityInstance countedBy)
        implements FeatureInput {
    @Override
    public Input kind() {
        return Input.OwnWork.PIPE_RESULT;
    }

    @Override
    public boolean isEarlierResult() {
        return sink.isInstanceStopped();
    }

    @Override
    public boolean isObsolete() {
        return sink.owner().isObsolete(sink.instanceNumber(), sink.resendInterval() != null);
    }

    /** A workflow or a consumer repeats the work from its stored state, so it has lost nothing. */
    @Override
    public void discard() {
        if (!countedBy.behavior().resumesOwnWork()) {
            countedBy.mailbox().entities().counters().undeliveredRequests.increment();
        }
    }

    @Override
    public void handle(EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        sink.owner().onResultDequeued(sink);
        Duration resendInterval = sink.resendInterval();
        if (isObsolete()) {
            discard();
        } else if (resendInterval != null && !hasAwaitedResend && sink.isInstanceStopped()) {
            // Its parked request may be about to start the work again.
            sink.instance()
                    .mailbox()
                    .tellAfter(resendInterval, new Piped(sink, request, trace, numberAtArrival, true, countedBy));
        } else if (!mailbox.hasLease()) {
            mailbox.tellAfter(NO_LEASE_DELAY, this);
        } else {
            sink.owner().onPipeEnded(this);
            if (countedBy != instance) { // Otherwise it would end the wait for one of this instance's own pipes.
                instance.behavior().markPipePendingAgain();
            }
            ResultTurn turn = new ResultTurn(instance, this);
            turn.perform(turn.runHandler(
                    Piped.class,
                    trace,
                    sink.context(),
                    () -> instance.behavior().receivePiped(turn::produceRequest)));
        }
    }

    private static final class ResultTurn extends Turn {
        private final Piped result;
        private boolean hasRequest;

        ResultTurn(EntityInstance instance, Piped result) {
            super(instance, result);
            this.result = result;
        }

        Object produceRequest() {
            Object produced = result.request.get();
            hasRequest = true;
            return produced;
        }

        /**
         * Until a result has become a request, only the code of the instance that started the pipe has run. A restart
         * then adds nothing if there has been one since the pipe ended, unless a request may be waiting for the result.
         */
        @Override
        protected boolean failsInstance() {
            return hasRequest
                    || result.numberAtArrival == result.sink.owner().currentInstance()
                    || instance().mailbox().needs(EntityFeature.Need.REPLY);
        }

        @Override
        protected void retryLater(RuntimeException reason) {
            instance().behavior().markPipePendingAgain();
            instance()
                    .mailbox()
                    .tellAfter(
                            retryDelayFor(reason),
                            new Piped(
                                    result.sink,
                                    result.request,
                                    result.trace,
                                    result.numberAtArrival,
                                    result.hasAwaitedResend,
                                    instance()));
        }
    }
}
