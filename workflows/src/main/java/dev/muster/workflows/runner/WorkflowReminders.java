package dev.muster.workflows.runner;

import dev.muster.entities.behavior.PipeCalls;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.runner.StepAction.AwaitSignal;
import dev.muster.workflows.runner.StepAction.Call;
import dev.muster.workflows.runner.StepAction.Pause;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds a workflow's reminders to the write of a {@link Transition}. There are three: the next wake-up, which the
 * branches of a step share, the deadline of the current step, and the erasure of the finished workflow.
 */
public final class WorkflowReminders<P> {
    /** An attempt that takes longer than this counts as failed. If its result arrives later, it is still used. */
    static final Duration CALL_TIMEOUT = PipeCalls.CALL_TIMEOUT;

    /**
     * The minimum interval at which a workflow that waits for a signal wakes up, to detect that a new release has
     * changed its step.
     */
    private static final long MIN_SIGNAL_RECHECK_MILLIS = Duration.ofDays(1).toMillis();

    /**
     * The minimum interval at which a stuck workflow that waits for a reply or an operator renews its entry in the
     * stuck-workflow registry.
     */
    private static final long MIN_STUCK_RENEWAL_MILLIS = 60_000;

    /** The minimum interval at which a dropped or extended deadline is checked again, in case of a rollback. */
    private static final long MIN_DEADLINE_RECHECK_MILLIS = 60_000;

    private static final long LIMITED_CALL_RECHECK_MILLIS = 1000;

    /** Covers the longest ask, whose request Muster resends by itself if the workflow moves. */
    static final Duration MIN_RETENTION_FOR_RETRIES = Duration.ofHours(1);

    /** A watch skips to the newest reply, so it would miss an end that is erased between two of its polls. */
    private static final Duration MIN_RETENTION_FOR_WATCHES = Duration.ofSeconds(5);

    private static final String WAKEUP_REMINDER = WorkflowType.REMINDER_PREFIX + "next";
    public static final String DEADLINE_REMINDER = WorkflowType.REMINDER_PREFIX + "deadline";
    static final String ERASURE_REMINDER = WorkflowType.REMINDER_PREFIX + "end";

    private final Transition<P> transition;
    private final WorkflowContext<P> context;
    private final Persisted<?> write;
    private final WorkflowState<P> before;
    private final WorkflowState<P> after;

    WorkflowReminders(Transition<P> transition, Persisted<?> write, WorkflowState<P> after) {
        this.transition = transition;
        this.context = transition.context();
        this.write = write;
        this.before = transition.before();
        this.after = after;
    }

    void update() {
        updateWakeup();
        if (after.progress().turn() != before.progress().turn()) {
            updateDeadline();
        }
        updateErasure();
    }

    private void updateWakeup() {
        Request<?, ?> wakeup =
                context.host().createWakeupRequest(after.progress().turn());
        FanOutState fanOut = after.activeFanOut();
        if (fanOut != null) {
            long dueMillis = fanOut.active().stream()
                    .mapToLong(FanOutState.ActiveBranch::dueMillis)
                    .min()
                    .orElse(Long.MAX_VALUE);
            if (dueMillis == Long.MAX_VALUE) {
                write.cancelReminder(WAKEUP_REMINDER);
            } else {
                write.remindAt(WAKEUP_REMINDER, Instant.ofEpochMilli(dueMillis), wakeup);
            }
            return;
        }
        Duration delay = newWakeupDelay(transition.main(), context.nowMillis());
        if (delay != null) {
            write.remind(WAKEUP_REMINDER, delay, wakeup);
        } else if ((hasWakeup(before.progress()) || before.activeFanOut() != null) && !hasWakeup(after.progress())) {
            write.cancelReminder(WAKEUP_REMINDER);
        }
    }

    /** Returns the delay of the wake-up that a run needs now, or null if it needs none or keeps the one it has. */
    static @Nullable Duration newWakeupDelay(StepRun<?> run, long nowMillis) {
        SagaProgress previous = run.previous();
        SagaProgress next = run.progress();
        StepAction action = run.action();
        if (run.retryDelay() != null) {
            return run.retryDelay();
        } else if (next.awaited() == AwaitedInput.TIME && action instanceof Pause pause) {
            return pause.duration();
        } else if (next.awaited() == AwaitedInput.CALL && action instanceof Call) {
            return CALL_TIMEOUT;
        } else if (next.awaited() == AwaitedInput.CALL && run.remainingCallTime() != null) {
            return run.remainingCallTime();
        } else if (next.awaited() == AwaitedInput.VALUE && action instanceof AwaitSignal) {
            return Duration.ofMillis(Math.max(MIN_SIGNAL_RECHECK_MILLIS, (nowMillis - next.sinceMillis()) / 4));
        } else if (next.failures() > 0 && (next.failures() != previous.failures() || next.turn() != previous.turn())) {
            Duration backoff = Duration.ofMillis(run.saga().backoffMillis());
            // A shard that starts finds an interrupted call by its early wake-up, even if its step has been missing.
            return next.awaited() == AwaitedInput.CALL ? Collections.min(List.of(backoff, CALL_TIMEOUT)) : backoff;
        } else if (next.isStuck()
                && (next.awaited() == AwaitedInput.ANSWER || next.awaited() == AwaitedInput.NONE)
                && !next.hasUnstoredResult()) {
            return Duration.ofMillis(
                    Math.max(MIN_STUCK_RENEWAL_MILLIS, run.saga().backoffMillis()));
        }
        return null;
    }

    static boolean hasWakeup(SagaProgress progress) {
        return progress.isStuck()
                || (progress.awaited() != AwaitedInput.ANSWER && progress.awaited() != AwaitedInput.NONE);
    }

    /**
     * Returns when to check a stored deadline again because a release has extended or dropped it, or null if it holds.
     */
    static @Nullable Duration delayOfDeadline(StepRun<?> run, long nowMillis) {
        StepDefinition<?, ?> step = run.definition();
        Duration timeout = step == null ? null : step.timeout();
        long waitedMillis = nowMillis - run.progress().sinceMillis();
        Duration recheck = Duration.ofMillis(Math.max(MIN_DEADLINE_RECHECK_MILLIS, waitedMillis / 4));
        if (timeout == null) {
            return recheck;
        }
        Duration left = timeout.minusMillis(Math.max(0, waitedMillis));
        // No time has passed only if the workflow overrides now() with a fixed clock.
        return waitedMillis <= 0 || left.compareTo(Duration.ZERO) <= 0 ? null : Collections.min(List.of(left, recheck));
    }

    /**
     * Returns when to check the deadline again for a step that its limit has admitted, or null if its time is up. In an
     * overload, every call gets its turn just before its deadline, so all of them would be made and then compensated.
     */
    static @Nullable Duration delayForLimitedCall(StepRun<?> run, long nowMillis) {
        StepDefinition<?, ?> step = run.definition();
        Duration timeout = step == null ? null : step.timeout();
        if (timeout == null) {
            return null;
        }
        long overdueMillis = nowMillis - run.progress().sinceMillis() - timeout.toMillis();
        long leftMillis = Math.min(timeout.toMillis(), CALL_TIMEOUT.toMillis()) - overdueMillis;
        return overdueMillis < 0 || leftMillis <= 0
                ? null
                : Duration.ofMillis(Math.min(leftMillis, LIMITED_CALL_RECHECK_MILLIS));
    }

    private void updateDeadline() {
        Duration timeout = timeoutOf(after.progress());
        if (timeout != null) {
            write.remind(
                    DEADLINE_REMINDER,
                    timeout,
                    context.host().createDeadlineRequest(after.progress().turn()));
        } else if (context.signals().contains(DEADLINE_REMINDER)) {
            write.cancelReminder(DEADLINE_REMINDER);
        }
    }

    private @Nullable Duration timeoutOf(SagaProgress progress) {
        StepDefinition<P, ?> step = progress.phase() == SagaPhase.RUNNING && !progress.isBetweenSteps()
                ? context.definition().find(progress.step())
                : null;
        return step == null ? null : step.timeout();
    }

    /** A child is erased even if its type declares no retention, because the application does not know its id. */
    private void updateErasure() {
        Duration retention = context.definition().retention();
        if (retention == null && after.flowOrEmpty().parent() != null) {
            retention = Duration.ZERO;
        }
        if (retention != null && isErasable(after) && !isErasable(before)) {
            write.remind(ERASURE_REMINDER, Collections.max(List.of(retention, minRetention())), Workflow.forget());
        } else if (before.progress().phase() == SagaPhase.NEW
                && context.signals().contains(ERASURE_REMINDER)
                && after.plan() != null) {
            write.cancelReminder(ERASURE_REMINDER); // It was set for the requests that arrived before the start.
        }
    }

    private Duration minRetention() {
        if (after.isKeptForRetries()) {
            return MIN_RETENTION_FOR_RETRIES;
        }
        return context.behavior().hasBeenWatched() ? MIN_RETENTION_FOR_WATCHES : Duration.ZERO;
    }

    static boolean isErasable(WorkflowState<?> state) {
        return state.progress().isFinished() && !state.flowOrEmpty().isHeldByParent();
    }
}
