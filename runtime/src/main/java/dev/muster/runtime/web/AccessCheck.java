package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ScheduledTask;
import dev.muster.sharding.foundation.threads.Platform;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;

/**
 * Decides at intervals whether an open stream may continue. It never refuses a client: the stream ends with {@code renew},
 * and the client's next request, which has its current credentials, is accepted or refused as usual.
 *
 * @param verdict starts one check. A failure, or no result within {@link #TIMEOUT}, counts as false
 * @param executor runs the check and ends the stream, both of which may call user code
 */
record AccessCheck(Callable<CompletionStage<Boolean>> verdict, Executor executor) {
    static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(60);
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);

    /** Returns a check that passes if both do. Both start on this check's executor. */
    AccessCheck and(AccessCheck other) {
        return new AccessCheck(() -> verdict.call().thenCombine(other.verdict.call(), Boolean::logicalAnd), executor);
    }

    /** The checks of one stream. Thread safe. */
    static final class Schedule {
        private final AccessCheck check;
        private final Duration interval;
        private final Duration timeout;
        private final Runnable renew;

        private volatile boolean isCanceled;
        private volatile ScheduledTask nextCheck = () -> {};

        Schedule(AccessCheck check, Duration interval, Duration timeout, Runnable renew) {
            this.check = check;
            this.interval = interval;
            this.timeout = timeout;
            this.renew = renew;
        }

        /** The random part spreads the checks of clients that have connected together. */
        void scheduleNext() {
            Duration delay = interval.minusNanos(ThreadLocalRandom.current().nextLong(interval.toNanos() / 4));
            // A steady flow of checks would keep all threads of the timer's own pool alive.
            nextCheck = Platform.Real.INSTANCE.schedule(delay, check.executor(), this::startCheck);
            if (isCanceled) {
                nextCheck.cancel();
            }
        }

        void cancel() {
            isCanceled = true;
            nextCheck.cancel();
        }

        private void startCheck() {
            if (isCanceled) {
                return;
            }
            Interruptible caller = new Interruptible();
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            Object unused = Platform.Real.INSTANCE.orTimeout(result, timeout).whenComplete((isAllowed, expired) -> {
                if (expired != null) {
                    LOG.warn(
                            "Timed out after {} s checking access to an open event stream; its client must reconnect",
                            timeout.toSeconds());
                    caller.interrupt();
                }
                if (Boolean.TRUE.equals(isAllowed)) {
                    scheduleNext();
                } else {
                    check.executor().execute(renew);
                }
            });
            check.executor().execute(() -> caller.run(() -> decide(result)));
        }

        private void decide(CompletableFuture<Boolean> result) {
            try {
                Object unused = check.verdict()
                        .call()
                        .whenComplete((isAllowed, failure) -> result.complete(failure == null && isAllowed));
            } catch (HttpProblem refusal) {
                result.complete(false);
            } catch (Throwable failure) {
                LOG.warn(
                        "Failed to check access to an open event stream; its client must reconnect: [{}]",
                        failure.toString());
                result.complete(false);
            }
        }
    }
}
