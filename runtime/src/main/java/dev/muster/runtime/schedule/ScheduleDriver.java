package dev.muster.runtime.schedule;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.log.MdcSnapshots;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.schedule.ScheduleEntity.Advance;
import dev.muster.sharding.Entity;
import dev.muster.sharding.bridge.RateLimitSetup;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Calls the {@link ScheduleEntity} of one schedule from one node, and computes the jobs that it asks for. Each step
 * starts the next one, so only one runs at a time.
 */
final class ScheduleDriver<E extends Entity<E>> {
    private static final Logger LOG = OneLineLogger.of(Schedules.class);

    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
    private static final Duration FUNCTION_TIMEOUT = Duration.ofMinutes(1);
    private static final int FAILURES_BEFORE_WARNING = 30;

    private final Schedule<E> schedule;
    private final String typeName;
    private final Host host;
    private final Function<Runnable, Future<?>> functionThreads;
    private final ScheduleReports reports;
    private final long declaredMillis;

    private volatile long failedOccurrenceMillis = Terms.NO_OCCURRENCE;

    /** What singletons and schedules need from a real or a simulated node. */
    record Host(RateLimitSetup.References entities, Platform platform, BiConsumer<Duration, Runnable> timer) {}

    /** @param functionThreads starts user code, which is interrupted through the result if it blocks */
    ScheduleDriver(
            Schedule<E> schedule,
            String typeName,
            Host host,
            Function<Runnable, Future<?>> functionThreads,
            ScheduleReports reports) {
        this.schedule = schedule;
        this.typeName = typeName;
        this.host = host;
        this.functionThreads = functionThreads;
        this.reports = reports;
        this.declaredMillis = host.platform().currentTimeMillis();
    }

    void start() {
        host.timer().accept(Duration.ZERO, () -> advance(0));
    }

    private void advance(long failures) {
        Schedule.Job<E> fixed = schedule.fixedJob();
        send(
                fixed == null
                        ? Advance.withoutJob(schedule.recurrence(), termsFor(Terms.NO_OCCURRENCE))
                        : callFor(fixed, Terms.NO_OCCURRENCE),
                failures);
    }

    private Advance callFor(Schedule.Job<E> job, long occurrenceMillis) {
        return Advance.of(
                schedule.recurrence(),
                termsFor(occurrenceMillis),
                host.entities().entity(job.type(), job.id()),
                job.request());
    }

    private Terms termsFor(long occurrenceMillis) {
        return new Terms(
                typeName, schedule.fixedJob() != null, schedule.allowsBacklog(), occurrenceMillis, declaredMillis);
    }

    private void send(Advance call, long failures) {
        Object unused = CompletableFuture.completedFuture(call)
                .thenCompose(request -> host.entities()
                        .entity(ScheduleEntity.class, schedule.name())
                        .withContext(schedule.context())
                        .ask(request))
                .whenComplete((millis, failure) -> {
                    if (failure != null) {
                        retry(failure, failures);
                    } else if (millis < 0) {
                        onDue(-millis, failures);
                    } else if (millis > host.platform().currentTimeMillis()) {
                        advanceAt(millis);
                    } else { // This node's clock is ahead of the owner's.
                        host.timer().accept(RETRY_DELAY, () -> advance(0));
                    }
                });
    }

    private void retry(Throwable failure, long failures) {
        if (failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "Failed to run the schedule [{}] as this node declares it; retrying: {}",
                    schedule.name(),
                    failure.toString());
        }
        host.timer().accept(RETRY_DELAY, () -> advance(failures + 1));
    }

    /** An occurrence whose function has failed stays due for other nodes and releases, until the next one replaces it. */
    private void onDue(long occurrenceMillis, long failures) {
        Instant occurrence = Instant.ofEpochMilli(occurrenceMillis);
        if (occurrenceMillis == failedOccurrenceMillis) {
            advanceAfterFailure(occurrence);
            return;
        }
        Object unused = compute(occurrence).whenComplete((call, failure) -> {
            if (failure == null) {
                send(call, failures);
            } else {
                failedOccurrenceMillis = occurrenceMillis;
                reports.onFunctionFailed(schedule.name(), occurrence, failure);
                advanceAfterFailure(occurrence);
            }
        });
    }

    private void advanceAfterFailure(Instant occurrence) {
        long nowMillis = host.platform().currentTimeMillis();
        long nextMillis = schedule.recurrence().nextAfter(occurrence).toEpochMilli();
        advanceAt(Math.max(
                nowMillis + RETRY_DELAY.toMillis(),
                Math.min(nextMillis, nowMillis + ScheduleEntity.CALL_INTERVAL.toMillis())));
    }

    private CompletableFuture<Advance> compute(Instant occurrence) {
        CompletableFuture<Advance> call = new CompletableFuture<>();
        try {
            Future<?> running = functionThreads.apply(() -> {
                Map<String, String> earlierMdc = MdcSnapshots.take();
                try {
                    call.complete(callFor(schedule.jobs().apply(occurrence), occurrence.toEpochMilli()));
                } catch (Throwable thrown) { // The functions and the request's accessors are user code.
                    call.completeExceptionally(thrown);
                } finally {
                    MdcSnapshots.restore(earlierMdc);
                }
            });
            host.timer().accept(FUNCTION_TIMEOUT, () -> {
                if (!call.isDone()
                        && call.completeExceptionally(new TimeoutException(
                                "a function has not returned within " + FUNCTION_TIMEOUT.toSeconds() + " s"))) {
                    running.cancel(true);
                }
            });
        } catch (RejectedExecutionException exhausted) {
            call.completeExceptionally(
                    new IllegalStateException("earlier calls of the functions still block", exhausted));
        }
        return call;
    }

    /** Looks at the wall clock now and then, because it can be set. */
    private void advanceAt(long dueMillis) {
        Duration left = Duration.ofMillis(dueMillis - host.platform().currentTimeMillis());
        if (left.isNegative() || left.isZero()) {
            advance(0);
        } else {
            host.timer()
                    .accept(
                            Collections.min(List.of(left, host.platform().clockCheckInterval())),
                            () -> advanceAt(dueMillis));
        }
    }
}
