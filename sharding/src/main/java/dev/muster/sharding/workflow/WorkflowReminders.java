package dev.muster.sharding.workflow;

import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.saga.AwaitedInput;
import dev.muster.sharding.saga.SagaProgress;
import dev.muster.sharding.workflow.StepAction.AwaitSignal;
import dev.muster.sharding.workflow.StepAction.Call;
import dev.muster.sharding.workflow.StepAction.Pause;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Adds a workflow's reminders to the write that changes its progress from {@code previous} to {@code next}. There are
 * three: the next wake-up, the deadline of the current step, and the erasure of the finished workflow.
 */
public record WorkflowReminders(WorkflowHost<?, ?> host, Persisted<?> write, SagaProgress previous, SagaProgress next) {
    /** An attempt that takes longer than this counts as failed. If its result arrives later, it is still used. */
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The minimum interval at which a workflow that waits for a signal wakes up, to detect that a new release has
     * changed its step.
     */
    private static final long MIN_SIGNAL_RECHECK_MILLIS = Duration.ofDays(1).toMillis();

    /**
     * The minimum interval at which a stuck workflow that waits for an entity's reply renews its entry in the
     * stuck-workflow registry.
     */
    private static final long MIN_STUCK_RENEWAL_MILLIS = 60_000;

    private static final String WAKEUP_REMINDER = "workflow: next";
    public static final String DEADLINE_REMINDER = "workflow: deadline";
    private static final String ERASURE_REMINDER = "workflow: end";

    /**
     * Sets the wake-up reminder that the new progress needs, or cancels it if the workflow no longer waits for a timer.
     */
    void scheduleWakeup(StepAction action, long nowMillis, long backoffMillis) {
        Request<?, ?> wakeup = host.createWakeupRequest(next.turn());
        if (next.awaited() == AwaitedInput.TIME && action instanceof Pause pause) {
            write.remind(WAKEUP_REMINDER, pause.duration(), wakeup);
        } else if (next.awaited() == AwaitedInput.CALL && action instanceof Call) {
            write.remind(WAKEUP_REMINDER, CALL_TIMEOUT, wakeup);
        } else if (next.awaited() == AwaitedInput.VALUE && action instanceof AwaitSignal) {
            long waitedMillis = nowMillis - next.sinceMillis();
            write.remind(
                    WAKEUP_REMINDER, Duration.ofMillis(Math.max(MIN_SIGNAL_RECHECK_MILLIS, waitedMillis / 4)), wakeup);
        } else if (next.failures() > 0 && (next.failures() != previous.failures() || next.turn() != previous.turn())) {
            write.remind(WAKEUP_REMINDER, Duration.ofMillis(backoffMillis), wakeup);
        } else if (next.isStuck() && next.awaited() == AwaitedInput.ANSWER && !next.hasUnstoredResult()) {
            write.remind(WAKEUP_REMINDER, Duration.ofMillis(Math.max(MIN_STUCK_RENEWAL_MILLIS, backoffMillis)), wakeup);
        } else if (hasWakeupReminder(previous) && !hasWakeupReminder(next)) {
            write.cancelReminder(WAKEUP_REMINDER);
        }
    }

    /**
     * After a change of step, replaces the previous step's deadline with that of the next step. If the workflow has
     * finished, this also schedules its erasure. Each duration is null if it is not configured.
     */
    void updateDeadlines(
            @Nullable Duration previousStepTimeout, @Nullable Duration nextStepTimeout, @Nullable Duration retention) {
        if (next.turn() == previous.turn()) {
            return;
        }
        if (nextStepTimeout != null) {
            write.remind(DEADLINE_REMINDER, nextStepTimeout, host.createDeadlineRequest(next.turn()));
        } else if (previousStepTimeout != null) {
            write.cancelReminder(DEADLINE_REMINDER);
        }
        if (next.isFinished() && retention != null) {
            write.remind(ERASURE_REMINDER, retention, Workflow.forget());
        }
    }

    private static boolean hasWakeupReminder(SagaProgress progress) {
        return progress.isStuck()
                || (progress.awaited() != AwaitedInput.ANSWER && progress.awaited() != AwaitedInput.NONE);
    }
}
