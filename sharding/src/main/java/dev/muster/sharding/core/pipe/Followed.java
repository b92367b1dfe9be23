package dev.muster.sharding.core.pipe;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.BehaviorOutput.Repeat;
import dev.muster.sharding.core.behavior.BehaviorOutput.Schedule;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.core.entity.FeatureInput;
import dev.muster.sharding.core.entity.Turn;
import dev.muster.sharding.foundation.observation.TraceContext;
import dev.muster.sharding.foundation.subscription.FollowedSource;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One subscription of an entity, and also its message in the mailbox. It requests an element only when the previous one
 * has been handled, so a busy entity falls behind instead of filling its queue. The publisher may call it from any
 * thread. The simple name of this class is a documented metric and span label.
 */
final class Followed<T> implements Flow.Subscriber<T>, FeatureInput {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final EntityInstance instance;
    private final FollowedSource<T> source;
    private final UpdateBackoffs backoffs;
    private final long resumeAtNanos;
    private final Runnable onEnded;
    private final AtomicBoolean isQueued = new AtomicBoolean();

    private volatile Flow.@Nullable Subscription subscription;
    private volatile @Nullable T element;
    private volatile @Nullable Throwable failure;
    private volatile boolean isEnded;
    private volatile boolean isCanceled;

    /** Whether the current turn has to be repeated. Only the entity's thread uses it. */
    private boolean isPostponed;

    /** Whether no element has been handled yet. Only the entity's thread uses it. */
    private boolean isFirst = true;

    Followed(EntityInstance instance, FollowedSource<T> source, UpdateBackoffs backoffs, Runnable onEnded) {
        this.instance = instance;
        this.source = source;
        this.backoffs = backoffs;
        this.resumeAtNanos = backoffs.resumeAtNanos(instance.mailbox());
        this.onEnded = onEnded;
    }

    void subscribe() {
        try {
            source.publisher().subscribe(this);
        } catch (Throwable thrown) { // The publisher may be user code.
            onError(thrown);
        }
    }

    void cancel() {
        isCanceled = true;
        Flow.Subscription current = subscription;
        try {
            if (current != null) {
                current.cancel();
            }
        } catch (Throwable thrown) {
            LOG.warn("{} failed to cancel a subscription", instance.mailbox().label(), thrown);
        }
    }

    @Override
    public void onSubscribe(Flow.Subscription started) {
        subscription = started;
        if (isCanceled) {
            started.cancel();
        } else {
            started.request(1);
        }
    }

    @Override
    public void onNext(T next) {
        if (element != null) {
            onError(new IllegalStateException("the publisher has sent an element that was not requested"));
        } else if (!isEnded) {
            element = Objects.requireNonNull(next, "an element must not be null");
            signal();
        }
    }

    @Override
    public void onError(Throwable cause) {
        if (!isEnded) {
            failure = cause;
            onComplete();
        }
    }

    @Override
    public void onComplete() {
        isEnded = true;
        signal();
    }

    private void signal() {
        if (!isCanceled && !isQueued.getAndSet(true)) {
            instance.mailbox().tell(this);
        }
    }

    @Override
    public void handle(EntityInstance current) {
        EntityMailbox mailbox = instance.mailbox();
        if (isCanceled || mailbox.shard().isStopping()) { // A busy source would keep the queue from draining.
            return;
        } else if (!mailbox.hasLease()) {
            mailbox.tellAfter(NO_LEASE_DELAY, this);
            return;
        }
        long backoffNanos = resumeAtNanos - mailbox.platform().nanoTime();
        if (backoffNanos > 0) {
            mailbox.tellAfter(Duration.ofNanos(backoffNanos), this);
            return;
        }
        boolean wasEnded = isEnded; // Read first, so that the last element cannot arrive unseen.
        T next = element;
        Throwable cause = failure;
        if (next != null) {
            if (!isFirst || !source.isBaseline().test(next)) {
                instance.releaseTimers();
            }
            runTurn(() -> source.request().apply(next), this::requestNext);
        } else if (wasEnded && cause != null) {
            runTurn(() -> source.onFailure().apply(cause), this::end);
        } else if (wasEnded) {
            end();
        }
    }

    private void end() {
        if (!isCanceled) { // If the handler has reused the key, this subscription is canceled.
            onEnded.run();
        }
    }

    private void requestNext() {
        isFirst = false;
        element = null;
        isQueued.set(false);
        Flow.Subscription current = subscription;
        try {
            if (isEnded) {
                signal();
            } else if (current != null && !isCanceled) {
                current.request(1);
            }
        } catch (Throwable thrown) {
            onError(thrown);
        }
    }

    /** Runs the handler, and then {@code onHandled} unless the request has been queued for another attempt. */
    private void runTurn(Supplier<Object> request, Runnable onHandled) {
        EntityMailbox mailbox = instance.mailbox();
        mailbox.markUsed();
        isPostponed = false;
        Turn turn = new Turn(instance, this) {
            @Override
            protected void onFailed(Throwable cause) {
                backoffs.recordFailure(mailbox);
            }

            @Override
            protected void retryLater(RuntimeException reason) {
                isPostponed = true;
                mailbox.tellAfter(retryDelayFor(reason), Followed.this);
            }
        };
        List<BehaviorOutput> outputs = turn.runHandler(
                Followed.class, TraceContext.NONE, () -> instance.behavior().receiveFrom("a subscription", request));
        if (outputs.stream().anyMatch(output -> output instanceof Schedule || output instanceof Repeat)) {
            instance.releaseTimers(); // The handler continues its work with that timer.
        }
        turn.perform(outputs);
        FeatureInput finish = current -> {
            if (!isPostponed) {
                onHandled.run();
            }
        };
        if (instance.isAwaitingRevival()) { // Its write can still be postponed.
            mailbox.tell(finish);
        } else {
            finish.handle(instance);
        }
    }
}
