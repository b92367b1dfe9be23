package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.PipeSink;
import dev.muster.entities.entity.ActiveObservation;
import dev.muster.entities.entity.DetachedPipes;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.RequestContext;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One pipe, from its start until its entity has the outcome. That is the first of the work's result, its failure and
 * {@link #abandon}. It goes into the mailbox of the activation that has started the pipe. If that activation ends first
 * or cannot handle it, the pipe is <em>detached</em>, and a {@link ResultSender} sends the outcome to the entity.
 * Thread safe.
 */
final class NodePipeSink implements PipeSink, DetachedPipes.Pipe {
    private final Origin origin;
    private final @Nullable Function<? super Throwable, ?> onFailure;
    private final @Nullable ObservedActivity span;

    private @Nullable Supplier<Object> outcome;
    private boolean isDetached;
    private boolean isCanceled;
    private volatile boolean isAbandoned;

    /**
     * Where a pipe was started.
     *
     * @param instanceNumber the {@linkplain PipesAndTimers number} of the instance
     * @param context that of the turn
     * @param key see {@link BehaviorOutput.Pipe#key}
     */
    record Origin(
            EntityInstance instance,
            PipesAndTimers owner,
            int instanceNumber,
            RequestContext context,
            @Nullable String key,
            boolean isStartWork) {}

    /**
     * Creates a pipe that has not been started.
     *
     * @param span covers the wait for the pipe; null if it is not traced
     */
    NodePipeSink(Origin origin, @Nullable Function<? super Throwable, ?> onFailure, @Nullable ObservedActivity span) {
        this.origin = origin;
        this.onFailure = onFailure;
        this.span = span;
    }

    Origin origin() {
        return origin;
    }

    void start(BehaviorOutput.Pipe pipe) {
        runInSpan(() -> pipe.source().accept(this)); // A workflow calls its service here.
    }

    /**
     * Returns whether the outcome follows the entity. That of a pipe with a key does not, and neither does that of a
     * workflow or a consumer, which repeats the work from its stored state.
     */
    boolean needsDelivery() {
        return onFailure != null
                && origin.key() == null
                && !origin.instance().behavior().resumesOwnWork();
    }

    @Override
    public void accept(Supplier<Object> request) {
        end(request, false);
    }

    @Override
    public void abandon() {
        end(unknownOutcome("has stopped waiting for a pipe, because it is moving or its node is stopping"), true);
    }

    @Override
    public void cancel() {
        synchronized (this) {
            if (outcome != null || isCanceled) {
                return;
            }
            isCanceled = true;
        }
        if (span != null) {
            span.end(Result.REFUSED, null);
        }
        mailbox().entities().detachedPipes().remove(this);
        PipesAndTimers.countAsUndelivered(this);
    }

    @Override
    public String entityId() {
        return mailbox().entityId();
    }

    /** Returns what produces the request for a failure whose outcome is unknown. */
    Supplier<Object> unknownOutcome(String reason) {
        return () -> Objects.requireNonNull(onFailure)
                .apply(new EntityFailed(
                        mailbox().label() + " " + reason + "; the work may have taken effect, or still may"));
    }

    private void end(Supplier<Object> request, boolean abandons) {
        boolean wasDetached;
        synchronized (this) {
            if (outcome != null || isCanceled) {
                return;
            }
            outcome = request;
            isAbandoned = abandons;
            wasDetached = isDetached;
        }
        if (span != null) {
            span.end(abandons ? Result.FAILED : Result.SUCCESS, null);
        }
        Piped result = new Piped(this, request, trace(), origin.instance());
        if (mailbox().entities().typeContext().environment().tryRedirectPipeResult(result)) {
            mailbox().entities().detachedPipes().remove(this);
        } else if (wasDetached) {
            mailbox().entities().executor().execute(() -> new ResultSender(this).send(request));
        } else {
            origin.owner().onResultQueued(this);
            mailbox().tell(result); // A mailbox that closes detaches its pipes.
        }
    }

    /** Makes the outcome follow the entity. Must be called at most once, on the thread of its activation. */
    void detach() {
        mailbox().entities().detachedPipes().add(this);
        Supplier<Object> known;
        synchronized (this) {
            isDetached = true;
            known = outcome;
        }
        if (known != null) {
            new ResultSender(this).send(known);
        }
    }

    synchronized boolean hasEnded() {
        return outcome != null;
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    boolean isObsolete() {
        return origin.owner().isObsolete(this);
    }

    String trace() {
        return ObservedActivity.traceContextOf(span);
    }

    EntityMailbox mailbox() {
        return origin.instance().mailbox();
    }

    @Override
    public Runnable runBlocking(String pool, Runnable work) {
        EntityMailbox mailbox = mailbox();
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
        return origin.instance().isClosed();
    }

    private void runInSpan(Runnable work) {
        mailbox()
                .runInContext(
                        origin.context(),
                        () -> ActiveObservation.of(span).runInScope(() -> {
                            work.run();
                            return work;
                        }));
    }
}
