package dev.muster.sharding.workflow;

import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.saga.Awaited;
import dev.muster.sharding.saga.Progress;
import dev.muster.sharding.workflow.StepAction.Call;
import dev.muster.sharding.workflow.StepAction.Pause;
import dev.muster.sharding.workflow.StepAction.Receive;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The reminders that are stored with a write which takes a workflow from one progress to the next. */
record WorkflowReminders(WorkflowHost<?, ?> host, Persisted<?> write, Progress before, Progress next) {
    /** An attempt that takes longer counts as failed. Its answer still counts when it comes. */
    private static final Duration LONGEST_CALL = Duration.ofMinutes(1);

    /** A workflow that waits for a signal wakes up this rarely, to notice that a release has changed its step. */
    private static final long MIN_RECHECK_MILLIS = Duration.ofDays(1).toMillis();

    /** A stuck workflow that waits for an entity renews its entry in the list of stuck workflows this often. */
    private static final long MIN_RELISTING_MILLIS = 60_000;

    private static final String NEXT = "workflow: next";
    private static final String DEADLINE = "workflow: deadline";
    private static final String END = "workflow: end";

    /** Schedules the next wake-up. */
    void comeBack(StepAction action, long nowMillis, long pauseMillis) {
        Request<?, ?> due = host.dueRequest(next.turn());
        if (next.awaited() == Awaited.TIME && action instanceof Pause pause) {
            write.remind(NEXT, pause.time(), due);
        } else if (next.awaited() == Awaited.CALL && action instanceof Call) {
            write.remind(NEXT, LONGEST_CALL, due);
        } else if (next.awaited() == Awaited.VALUE && action instanceof Receive) {
            long waitedMillis = nowMillis - next.sinceMillis();
            write.remind(NEXT, Duration.ofMillis(Math.max(MIN_RECHECK_MILLIS, waitedMillis / 4)), due);
        } else if (next.failures() > 0 && (next.failures() != before.failures() || next.turn() != before.turn())) {
            write.remind(NEXT, Duration.ofMillis(pauseMillis), due);
        } else if (next.isStuck() && next.awaited() == Awaited.ANSWER && !next.hasUnkeptResult()) {
            write.remind(NEXT, Duration.ofMillis(Math.max(MIN_RELISTING_MILLIS, pauseMillis)), due);
        } else if (isTimed(before) && !isTimed(next)) {
            write.cancelReminder(NEXT);
        }
    }

    /** Looks after deadlines: that of the step before, that of the next, and that of the status. Each is null if there is none. */
    void limit(@Nullable Duration ofBefore, @Nullable Duration ofNext, @Nullable Duration kept) {
        if (next.turn() == before.turn()) {
            return;
        }
        if (ofNext != null) {
            write.remind(DEADLINE, ofNext, host.lateRequest(next.turn()));
        } else if (ofBefore != null) {
            write.cancelReminder(DEADLINE);
        }
        if (next.isOver() && kept != null) {
            write.remind(END, kept, Workflow.forget());
        }
    }

    private static boolean isTimed(Progress at) {
        return at.isStuck() || (at.awaited() != Awaited.ANSWER && at.awaited() != Awaited.NONE);
    }
}
