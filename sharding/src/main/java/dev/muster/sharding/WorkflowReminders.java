package dev.muster.sharding;

import dev.muster.sharding.Workflow.Due;
import dev.muster.sharding.Workflow.Forget;
import dev.muster.sharding.Workflow.Late;
import dev.muster.sharding.WorkflowAction.Call;
import dev.muster.sharding.WorkflowAction.Kind;
import dev.muster.sharding.WorkflowAction.Pause;
import dev.muster.sharding.workflow.Awaited;
import dev.muster.sharding.workflow.Progress;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The reminders that are stored with a write which takes a workflow from one progress to the next. */
record WorkflowReminders(Persisted<?> write, Progress before, Progress next) {
    /** An attempt that takes longer counts as failed. Its answer still counts when it comes. */
    private static final Duration LONGEST_CALL = Duration.ofMinutes(1);

    private static final String NEXT = "workflow: next";
    private static final String DEADLINE = "workflow: deadline";
    private static final String END = "workflow: end";

    /** Has the workflow come back when there is something to do, wherever it is by then. */
    void comeBack(Kind kind, Instant now, long pauseMillis) {
        Due<?, ?> due = new Due<>(next.turn());
        if (next.awaited() == Awaited.TIME && kind instanceof Pause pause) {
            write.remindAt(NEXT, pause.until(), due);
        } else if (next.awaited() == Awaited.CALL && kind instanceof Call) {
            write.remindAt(NEXT, now.plus(LONGEST_CALL), due);
        } else if (next.failures() > 0 && (next.failures() != before.failures() || next.turn() != before.turn())) {
            write.remindAt(NEXT, now.plusMillis(pauseMillis), due);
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
            write.remind(DEADLINE, ofNext, new Late<>(next.turn()));
        } else if (ofBefore != null) {
            write.cancelReminder(DEADLINE);
        }
        if (next.isOver() && kept != null) {
            write.remind(END, kept, new Forget<>());
        }
    }

    private static boolean isTimed(Progress at) {
        return at.awaited() == Awaited.TIME || at.awaited() == Awaited.CALL || at.awaited() == Awaited.RETRY;
    }
}
