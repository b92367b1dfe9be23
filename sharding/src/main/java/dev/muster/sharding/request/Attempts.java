package dev.muster.sharding.request;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.observation.Activity;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Asks the same again and again until there is an answer that stays, or the time is up. For requests that run once.
 *
 * @param <R> the reply
 */
public final class Attempts<R> {
    /** After this time a request or its answer counts as lost. */
    private static final Duration LONGEST = Duration.ofSeconds(3);

    /** Longer timeouts could overflow the arithmetic on nanoseconds. */
    private static final Duration FOREVER = Duration.ofDays(36_500);

    private final Asks asks;
    private final Function<Duration, CompletionStage<R>> ask;
    private final long deadlineNanos;
    private final CompletableFuture<R> result;
    /** One attempt follows the other. */
    private int failed;
    /** The last failure after which the request may have run nevertheless. */
    private @Nullable Throwable doubt;

    /** At most for the time {@code most}; {@code ask} makes one attempt that lasts as long as it is told. */
    public Attempts(Asks asks, Duration most, Function<Duration, CompletionStage<R>> ask, @Nullable Activity activity) {
        this.result = new ObservedReply<>(activity);
        this.asks = asks;
        this.ask = ask;
        this.deadlineNanos = System.nanoTime() + clamp(most).toNanos();
    }

    private static Duration clamp(Duration timeout) {
        return timeout.isNegative() ? Duration.ZERO : timeout.compareTo(FOREVER) > 0 ? FOREVER : timeout;
    }

    public CompletionStage<R> begin() {
        attempt();
        return result;
    }

    private void attempt() {
        if (result.isDone()) { // by whoever asked
            return;
        }
        Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
        ask.apply(left.compareTo(LONGEST) < 0 ? left : LONGEST).whenComplete(this::ended);
    }

    private void ended(@Nullable R reply, @Nullable Throwable failure) {
        if (failure == null) {
            result.complete(reply);
            return;
        }
        failed++;
        doubt = failure instanceof AskTimeout || failure instanceof WriteFailed ? failure : doubt;
        long delayNanos = Repetition.delayNanos(
                failed,
                deadlineNanos - System.nanoTime(),
                ThreadLocalRandom.current().nextDouble());
        if (!mayPass(failure)) {
            result.completeExceptionally(failure);
        } else if (delayNanos == Repetition.NEVER) {
            result.completeExceptionally(doubt == null ? failure : doubt);
        } else {
            asks.later(delayNanos, this::attempt, () -> result.completeExceptionally(failure));
        }
    }

    /** Whether another attempt may end otherwise. */
    private static boolean mayPass(Throwable failure) {
        return failure instanceof AskTimeout
                || (failure instanceof NotOwner
                        && !String.valueOf(failure.getMessage()).endsWith(Verdict.OVERTAKEN))
                || failure instanceof Overloaded
                || failure instanceof WriteFailed;
    }
}
