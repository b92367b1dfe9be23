package dev.muster.entities.pipe;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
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
 *
 * <p>An erased entity that is only read must stay erased. Subscribing alone yields elements, such as the current value or
 * old events, so the write of such an element is withheld, and its handler runs again once something has happened.
 */
final class Followed<T> implements Flow.Subscriber<T>, FeatureInput {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final EntityInstance instance;
    private final FollowedSource<T> source;
    private final UpdateBackoffs backoffs;
    private final long resumeAtNanos;
    private final Runnable onEnded;
    private final AtomicBoolean isQueued = new AtomicBoolean();
    private final Runnable wakeUp = this::signal;

    private volatile Flow.@Nullable Subscription subscription;
    private volatile @Nullable T element;
    private volatile @Nullable Throwable failure;
    private volatile boolean isEnded;
    private volatile boolean isCanceled;

    /** Whether no element has been handled yet. Only the entity's thread uses it. */
    private boolean isFirst = true;

    /** Whether a feed has reported that it starts from now, so that its items are no history. */
    private boolean isLive;

    /** The element whose write is withheld. A later marker replaces it, if the feed is live. */
    private @Nullable T withheld;

    /** Whether nothing has been requested after the withheld element, because history follows it. */
    private boolean isPaused;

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
            instance.mailbox().logFailure(LOG, "failed to cancel a subscription", thrown);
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
    public boolean isStartWork() {
        return isFirst;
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
        if (instance.isThrottled(Followed.class)) {
            mailbox.tellAfter(THROTTLE_DELAY, this);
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
        if (next != null && instance.isOnlyRead() && isNews(next)) {
            instance.releaseTimers();
            mailbox.tell(this); // Behind the withheld elements of the other subscriptions, which are older.
            return;
        }
        T earlier = withheld;
        if (earlier != null && !instance.isOnlyRead()) {
            runTurn(() -> source.request().apply(earlier), this::resume, () -> {});
        } else if (next != null) {
            runTurn(() -> source.request().apply(next), () -> consume(next, false), () -> consume(next, true));
        } else if (!wasEnded || (earlier != null && cause == null)) {
            isQueued.set(false);
            if (element != null) {
                signal();
            }
        } else if (cause != null) {
            withheld = null; // The next subscription yields such an element again.
            runTurn(() -> source.onFailure().apply(cause), this::end, () -> isQueued.set(false));
        } else {
            end();
        }
    }

    /** Returns whether an element reports something that has happened since the subscription began. */
    private boolean isNews(T next) {
        return next instanceof Update<?>
                ? isLive && next instanceof Update.Item<?>
                : !isFirst || !source.isBaseline().test(next);
    }

    private void consume(T handled, boolean isWithheld) {
        isFirst = false;
        isLive |= handled instanceof Update.Started<?>;
        element = null;
        if (isWithheld) {
            withheld = handled;
            isPaused = handled instanceof Update<?> && !isLive;
        }
        awaitNext(!isPaused);
    }

    private void resume() {
        boolean wasPaused = isPaused;
        withheld = null;
        isPaused = false;
        awaitNext(wasPaused);
    }

    private void end() {
        if (!isCanceled) { // If the handler has reused the key, this subscription is canceled.
            onEnded.run();
        }
    }

    private void awaitNext(boolean shouldRequest) {
        isQueued.set(false);
        Flow.Subscription current = subscription;
        try {
            if (isEnded || element != null) {
                signal();
            } else if (shouldRequest && current != null && !isCanceled) {
                current.request(1);
            }
        } catch (Throwable thrown) {
            onError(thrown);
        }
    }

    /** Runs the handler, and then one of the two actions. */
    private void runTurn(Supplier<Object> request, Runnable onHandled, Runnable onWithheld) {
        EntityMailbox mailbox = instance.mailbox();
        mailbox.markUsed();
        Turn turn = new Turn(instance, this) {

            @Override
            protected void onFailed(Throwable cause) {
                backoffs.recordFailure(mailbox);
                instance.behavior().startWork().setRunning(false); // The subscription has its own backoff.
            }
        };
        List<BehaviorOutput> outputs = turn.runHandler(
                Followed.class,
                TraceContext.NONE,
                RequestContext.empty(),
                () -> instance.behavior().receiveFrom("a subscription", request));
        if (instance.isOnlyRead() && instance.behavior().hasPendingWrite()) {
            turn.discardEffects();
            turn.endObservation(Result.REFUSED, null);
            instance.whenNoLongerOnlyRead(wakeUp);
            onWithheld.run();
            return;
        }
        turn.perform(outputs);
        onHandled.run();
    }
}
