package dev.muster.runtime.web;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ScheduledTask;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Decides whether a stream may open, and at intervals whether it may continue. An open stream is never refused: it ends
 * with {@code renew}, and the client's next request, which has its current credentials, is accepted or refused as usual.
 */
@FunctionalInterface
interface AccessCheck {
    Duration DEFAULT_INTERVAL = Duration.ofSeconds(60);
    Duration TIMEOUT = Duration.ofSeconds(30);

    /** Starts one check, and may block. A failure, or no result within {@link #TIMEOUT}, counts as false. */
    CompletionStage<Boolean> start() throws Exception;

    static AccessCheck of(BooleanSupplier isAllowed) {
        return () -> CompletableFuture.completedStage(isAllowed.getAsBoolean());
    }

    static HttpProblem refusal() {
        return new HttpProblem(403, "the access check has refused this request");
    }

    /** Returns a check that passes if both do. */
    default AccessCheck and(AccessCheck other) {
        return () -> start().thenCombine(other.start(), Boolean::logicalAnd);
    }

    /** The checks of one stream. Thread safe. */
    final class Schedule {
        private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);

        private final AccessCheck check;
        private final Executor executor;
        private final Duration interval;
        private final Duration timeout;
        private final Runnable renew;

        private volatile boolean isCanceled;
        private volatile ScheduledTask nextCheck = () -> {};

        /** The executor runs the check and ends the stream, both of which may call user code. */
        Schedule(AccessCheck check, Executor executor, Duration interval, Duration timeout, Runnable renew) {
            this.check = check;
            this.executor = executor;
            this.interval = interval;
            this.timeout = timeout;
            this.renew = renew;
        }

        /** The random part spreads the checks of clients that have connected together. */
        void scheduleNext() {
            Duration delay = interval.minusNanos(ThreadLocalRandom.current().nextLong(interval.toNanos() / 4));
            // A steady flow of checks would keep all threads of the timer's own pool alive.
            nextCheck = Platform.Real.INSTANCE.schedule(delay, executor, this::startCheck);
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
                    executor.execute(renew);
                }
            });
            executor.execute(() -> caller.run(() -> decide(result)));
        }

        private void decide(CompletableFuture<Boolean> result) {
            try {
                Object unused = check.start()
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
