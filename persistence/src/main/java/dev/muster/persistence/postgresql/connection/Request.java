package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.UnknownOutcomeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One caller's part of an {@link Operation}. Its outcome reaches the caller after the whole statement has succeeded.
 */
public final class Request<A, R> {
    private static final Backoff DEFERRAL = Backoff.between(Duration.ofMillis(1), Duration.ofMillis(64));

    private final Operation<A, R> operation;
    private final A argument;
    private final Object lane;
    private final long deadlineNanos;
    private final CompletableFuture<R> future = new CompletableFuture<>();

    private @Nullable R result;
    private @Nullable Throwable failure;
    private volatile @Nullable Obstacle obstacle;
    private int deferrals;

    @GuardedBy("this")
    private boolean isInFlight;

    @GuardedBy("this")
    private boolean mayHaveBeenApplied;

    @GuardedBy("this")
    private boolean isAbandoned;

    Request(Operation<A, R> operation, A argument, Object lane, long deadlineNanos) {
        this.operation = operation;
        this.argument = argument;
        this.lane = lane;
        this.deadlineNanos = deadlineNanos;
    }

    public A argument() {
        return argument;
    }

    public void succeed(R value) {
        result = value;
        failure = null;
    }

    public void fail(Throwable cause) {
        result = null;
        failure = cause;
    }

    /** Returns whether an earlier attempt was sent and got no response. */
    public synchronized boolean mayHaveBeenApplied() {
        return mayHaveBeenApplied;
    }

    /** Returns whether an earlier attempt was left undecided or collided with another transaction. */
    public boolean wasDeferred() {
        return deferrals > 0;
    }

    Operation<A, R> operation() {
        return operation;
    }

    /** Identifies the requests that run the same statement, and therefore need the same tables. */
    Object lane() {
        return lane;
    }

    @Nullable
    Object orderKey() {
        Object key = operation.orderKey(argument);
        return key == null ? null : List.of(lane, key);
    }

    @Nullable
    String describeWrite() {
        return operation.describeWrite(argument);
    }

    @Nullable
    Object subject() {
        return operation.subjectOf(argument);
    }

    /** Returns why the last attempt that got a response has to be repeated, or null if there was none. */
    @Nullable
    Obstacle obstacle() {
        return obstacle;
    }

    void setObstacle(Obstacle obstacle) {
        this.obstacle = obstacle;
    }

    CompletableFuture<R> future() {
        return future;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }

    synchronized boolean isAbandoned() {
        return isAbandoned;
    }

    /** Returns false if the caller has already been given a failure, in which case the request must not be sent. */
    synchronized boolean tryStartAttempt() {
        result = null;
        failure = null;
        isInFlight = !isAbandoned;
        return isInFlight;
    }

    synchronized void endAttempt(boolean isOutcomeUnknown) {
        mayHaveBeenApplied |= isInFlight && isOutcomeUnknown;
        isInFlight = false;
    }

    /** Passes the outcome to the caller, and returns false if there is none yet. */
    boolean completeIfDecided() {
        if (failure != null) {
            future.completeExceptionally(failure);
        } else if (result != null) {
            future.complete(result);
        } else {
            endAttempt(false);
            return false;
        }
        return true;
    }

    /** Returns the delay before the next attempt, which doubles from 1 ms to 64 ms. */
    Duration nextDeferral() {
        return DEFERRAL.delay(++deferrals);
    }

    /** Fails the request from any thread, as a write with an unknown outcome if an attempt may have been applied. */
    void abandon(Throwable cause) {
        boolean isOutcomeUnknown;
        synchronized (this) {
            isAbandoned = true;
            isOutcomeUnknown = isInFlight || mayHaveBeenApplied;
        }
        String write = isOutcomeUnknown ? describeWrite() : null;
        future.completeExceptionally(write == null ? cause : new UnknownOutcomeException(write, cause));
    }
}
