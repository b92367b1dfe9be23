package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.Input;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
        Duration resendInterval = sink.origin().resendInterval();
        if (isObsolete()) {
            discard();
        } else if (resendInterval != null && !hasAwaitedResend && sink.isInstanceStopped()) {
            // Its parked message may be about to start the work again.
            sink.mailbox().tellAfter(resendInterval, new Piped(sink, request, trace, numberAtArrival, true, countedBy));
        } else if (!mailbox.hasLease()) {
            mailbox.tellAfter(NO_LEASE_DELAY, this);
        } else {
            sink.origin().owner().onPipeEnded(this);
            if (countedBy != instance) { // Otherwise it would end the wait for one of this instance's own pipes.
                instance.behavior().markPipePendingAgain();
            }
            ResultTurn turn = new ResultTurn(instance, this);
            turn.perform(turn.runHandler(Piped.class, trace, sink.origin().context(), turn::receive));
        }
    }

    private static final class ResultTurn extends Turn {
        private final Piped result;
        private boolean hasRequest;
        private @Nullable Object produced;
        private @Nullable RequestDelivery tell;

        ResultTurn(EntityInstance instance, Piped result) {
            super(instance, result);
            this.result = result;
        }

        List<BehaviorOutput> receive() {
            List<BehaviorOutput> outputs = instance().behavior().receivePiped(() -> {
                produced = result.request.get();
                hasRequest = true;
                return produced;
            });
            if (outputs.get(outputs.size() - 1) instanceof BehaviorOutput.Fail) {
                result.sink.origin().owner().onResultFailed(result);
            }
            return outputs;
        }

        @Override
        protected boolean needsKeptWrite() {
            return result.sink.needsDelivery() && asRepeatableTell() == null;
        }

        @Override
        protected @Nullable RequestDelivery asRepeatableTell() {
            if (tell == null
                    && produced != null
                    && !hasActedOutside()
                    && PipesAndTimers.followsEntity(result.sink)
                    && !instance().mailbox().shard().isStopped()) {
                try {
                    tell = new ResultSender(result.sink).toTell(produced);
                } catch (UnserializableMessage unserializable) {
                    return null;
                }
            }
            return tell;
        }

        @Override
        protected Object rerunId() {
            return result.sink;
        }

        @Override
        protected OptionalLong waitId() {
            return produced == null ? OptionalLong.empty() : waitIdOfTell(produced);
        }

        @Override
        protected void onLeaseLost() {
            RequestDelivery again = asRepeatableTell();
            if (again != null) {
                new ResultSender(result.sink).offer(again);
            }
        }

        @Override
        protected void onWriteFailed(String description, Throwable cause) {
            PipesAndTimers.countAsUndelivered(result.sink);
        }

        /**
         * Until a result has become a request, only the code of the instance that started the pipe has run. A restart
         * then adds nothing if there has been one since the pipe ended, unless a request may be waiting for the result.
         */
        @Override
        protected boolean failsInstance() {
            if (!hasRequest && result.sink.isAbandoned()) {
                return false; // It is about to passivate, and a restart could start the work again.
            }
            return hasRequest
                    || result.numberAtArrival == result.sink.origin().owner().currentInstance()
                    || instance().mailbox().needs(EntityFeature.Need.REPLY);
        }

        @Override
        protected void retryLater(RuntimeException reason) {
            result.sink.origin().owner().onResultPostponed(result);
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
