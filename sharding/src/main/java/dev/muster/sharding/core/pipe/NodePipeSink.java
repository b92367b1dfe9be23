package dev.muster.sharding.core.pipe;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.PipeSink;
import dev.muster.sharding.core.entity.ActiveObservation;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.foundation.observation.EntityMdc;
import dev.muster.sharding.foundation.observation.EntityStep.Result;
import dev.muster.sharding.foundation.observation.ObservedActivity;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts the result of a pipe into the entity's mailbox.
 *
 * @param instanceNumber the {@linkplain PipesAndTimers number} of the instance that started the pipe
 * @param resendInterval the time within which the parked request that started it is resent; null if there is none
 * @param span covers the wait for the pipe; null if it is not traced
 * @param context that of the turn that started the pipe
 */
record NodePipeSink(
        EntityInstance instance,
        PipesAndTimers owner,
        int instanceNumber,
        @Nullable Duration resendInterval,
        @Nullable ObservedActivity span,
        RequestContext context)
        implements PipeSink {

    void start(BehaviorOutput.Pipe pipe) {
        runInSpan(() -> pipe.source().accept(this)); // A workflow calls its service here.
    }

    @Override
    public void accept(Supplier<Object> request) {
        EntityMailbox mailbox = instance.mailbox();
        if (span != null) {
            span.end(Result.SUCCESS, null);
        }
        Piped result = new Piped(
                this, request, ObservedActivity.traceContextOf(span), owner.currentInstance(), false, instance);
        if (mailbox.entities().typeContext().environment().tryRedirectPipeResult(result)) {
            return;
        }
        owner.onResultQueued(this);
        if (!mailbox.tell(result)) {
            result.discard();
        }
    }

    @Override
    public Runnable runBlocking(String pool, Runnable work) {
        EntityMailbox mailbox = instance.mailbox();
        return mailbox.entities().startBlockingCall(pool, () -> {
            EntityMdc mdc = EntityMdc.enter(mailbox);
            try {
                runInSpan(work);
            } finally {
                mdc.exit();
            }
        });
    }

    @Override
    public boolean isInstanceStopped() {
        return instance.isClosed();
    }

    private void runInSpan(Runnable work) {
        instance.mailbox()
                .runInContext(
                        context,
                        () -> ActiveObservation.of(span).runInScope(() -> {
                            work.run();
                            return work;
                        }));
    }
}
