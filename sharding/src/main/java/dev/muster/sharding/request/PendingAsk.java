package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.SizeEstimate;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.observation.Activity;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A request of this node that is not answered yet: completes with the reply, or with an {@link EntityException}, on the thread that answers.
 * Whoever waits for it ends it when its time is up, so that this needs no other thread, which somebody else may block. Thread safe.
 */
public final class PendingAsk<R> extends ObservedReply<R> implements ReplyTo {
    private final Asks asks;
    private final AskTarget target;
    private final String entityId;
    private final Class<?> request;
    private final long beganNanos;
    private final Duration timeout;
    private volatile @Nullable NodeId sentTo;
    /** What is sent again if it cannot be carried out yet; null when this has ended. Whoever needs it comes after the one who has set it. */
    private @Nullable Delivery delivery;

    /** What whoever waits does first, if the request has not left at once. Another thread may not see it, and has no use for it. */
    private @Nullable Runnable beforeWaiting;

    private volatile @Nullable Refusal refusal;

    /** What other nodes call it; 0 if it has not left this one. */
    private volatile long number;

    /** The one that was asked before it, until they are swept. */
    private @Nullable PendingAsk<?> earlier;

    PendingAsk(Asks asks, AskTarget target, String entityId, Class<?> request, Terms terms) {
        super(terms.activity());
        this.asks = asks;
        this.target = target;
        this.entityId = entityId;
        this.request = request;
        this.beganNanos = terms.beganNanos();
        this.timeout = terms.timeout();
    }

    /** When it began, how long it waits, and who observes it. */
    record Terms(
            long beganNanos, Duration timeout, @Nullable Activity activity) {}

    /** Why it could not be carried out yet, how often it has been refused, and whether it has been sent again since. */
    private record Refusal(String text, int count, boolean isSentAgain) {}

    @Override
    public R get() throws InterruptedException, ExecutionException {
        endInTime();
        return super.get();
    }

    @Override
    public R get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (unit.toNanos(timeout) < deadlineNanos() - asks.nanos()) {
            prepareToWait();
            return super.get(timeout, unit);
        }
        return get();
    }

    @Override
    public R join() {
        boolean isInterrupted = false;
        while (!isDone()) {
            try {
                endInTime();
            } catch (InterruptedException interrupted) { // which does not end a join
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return super.join();
    }

    private void endInTime() throws InterruptedException {
        prepareToWait();
        try {
            super.get(Math.max(0, deadlineNanos() - asks.nanos()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            asks.expired(this);
        } catch (ExecutionException | CancellationException ended) {
            // whoever waits gets that from super
        }
    }

    private void prepareToWait() {
        IllegalStateException deadlock =
                isDone() ? null : asks.threads().checkWait(target.protocol().name(), entityId);
        if (deadlock != null) {
            completeExceptionally(deadlock);
            leave();
        }
        Runnable first = beforeWaiting;
        if (first != null) {
            first.run();
        }
    }

    public String entityId() {
        return entityId;
    }

    public Class<?> request() {
        return request;
    }

    public Duration timeout() {
        return timeout;
    }

    /** What this is the ask of. Before it is sent. */
    public void sends(Delivery sent) {
        delivery = sent;
    }

    /** Its request is held back until the code that asks has ended, unless that waits for the answer: then {@code first} lets it leave. */
    public void beforeWaiting(Runnable first) {
        beforeWaiting = first;
    }

    /** Why it could not be carried out yet, as a clause; null when that has not happened. */
    @Nullable
    public String refusal() {
        Refusal last = refusal;
        return last == null ? null : last.text();
    }

    /** How long it has waited. */
    public Duration waited() {
        return Duration.ofNanos(asks.nanos() - beganNanos);
    }

    /** The other node that the request was sent to; null when it was not sent to one, or not yet. */
    @Nullable
    public NodeId sentTo() {
        return sentTo;
    }

    @Override
    public long number() {
        if (number == 0) {
            number = asks.enroll(this);
            if (isDone()) {
                asks.forget(number); // it may have ended before it had one
            }
        }
        return number;
    }

    /** For {@link RecentAsks}, before another thread can see it. */
    void follow(@Nullable PendingAsk<?> before) {
        earlier = before;
    }

    /** The one before, which it forgets, lest one that stays open keeps all before it in memory. */
    @Nullable
    PendingAsk<?> unfollow() {
        PendingAsk<?> before = earlier;
        earlier = null;
        return before;
    }

    long deadlineNanos() {
        return beganNanos + timeout.toNanos();
    }

    @Override
    public long remainingMillis() {
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos() - asks.nanos()));
    }

    @Override
    public void isSentTo(NodeId node) {
        sentTo = node;
    }

    @Override
    public boolean isGivenUp() {
        return isDone();
    }

    @Override
    public void notYet(Delivery asked, String text) {
        fail(Verdict.NOT_YET, text);
    }

    @Override
    public boolean isTold() {
        return false;
    }

    @Override
    public void reply(Class<?> asked, @Nullable Object value) {
        if (isDone()) {
            return;
        }
        if (target.protocol().replyTravelsAsIs(asked) && SizeEstimate.isLight(value)) {
            succeed(value);
        } else {
            Protocols protocols = asks.protocols();
            answer(Answer.reply(protocols, target.protocol(), asked, value, protocols::limit));
        }
    }

    @Override
    public void fail(Verdict verdict, String text) {
        Refusal last = refusal;
        if (verdict == Verdict.NOT_YET) {
            repeat(new Refusal(text, last == null ? 1 : last.count() + 1, false));
        } else if (verdict == Verdict.NOT_OWNER && last != null) { // its shard moves, perhaps to a newer node
            repeat(new Refusal(last.text(), last.count() + 1, false));
        } else {
            fail(verdict.exception(text));
        }
    }

    /** Sends it again after a while, or gives it up when there is no time for that. */
    private void repeat(Refusal refused) {
        refusal = refused;
        leave();
        sentTo = null;
        number = 0; // a late answer is not taken for the next one
        long delayNanos = Repetition.delayNanos(
                refused.count(),
                deadlineNanos() - asks.nanos(),
                ThreadLocalRandom.current().nextDouble());
        if (delayNanos == Repetition.NEVER) {
            fail(givenUp(refused));
        } else if (!isDone()) {
            asks.repeat(this, delayNanos);
        }
    }

    /** The time has come to send it once more. */
    void sendAgain() {
        Delivery again = delivery;
        Refusal last = refusal;
        if (again != null && last != null && !isDone()) {
            refusal = new Refusal(last.text(), last.count(), true);
            target.sendAgain(again);
        }
    }

    private EntityException givenUp(Refusal last) {
        return Verdict.NOT_YET.exception(last.text() + "; nothing was done. It was asked " + last.count() + " times in "
                + waited().toMillis() + " ms; ask again later");
    }

    /** Nobody has answered; false when somebody has, after all. */
    public boolean expire() {
        if (isDone()) {
            leave();
            return false;
        }
        Refusal last = refusal;
        return fail(last == null || last.isSentAgain() ? target.timedOut(this) : givenUp(last));
    }

    /** Also for what comes from another node. */
    @Override
    public void answer(Answer answer) {
        if (answer.verdict() != Verdict.SUCCESS) {
            fail(answer.verdict(), answer.text());
            return;
        }
        hasBytes(answer.value().size());
        Object value;
        try {
            value = target.protocol().reply(request, answer.value());
        } catch (UnserializableMessage malformed) {
            fail(new UnserializableMessage(
                    target.protocol().name() + " [" + entityId + "] has carried out " + WireNames.readable(request)
                            + ", but this node cannot read the answer: " + malformed.getMessage(),
                    malformed));
            return;
        }
        succeed(value);
    }

    private boolean fail(EntityException failure) {
        boolean isFirst = completeExceptionally(failure);
        leave();
        return isFirst;
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // it is what the request declares: R, null only for Void
    private void succeed(@Nullable Object value) {
        complete((R) value);
        leave();
    }

    /** No other node has to answer it any more. Also for one that somebody else has completed. */
    void leave() {
        if (isDone()) {
            delivery = null;
            beforeWaiting = null;
        }
        if (number != 0) {
            asks.forget(number);
        }
    }
}
