package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;
import java.util.List;

/**
 * How far a workflow is, as it is stored.
 *
 * @param step the name of the step that it carries out or takes back; empty before and after
 * @param turn tells what belongs to this step from what comes late for one before
 * @param sinceMillis when it came to the step, or to its end
 * @param failures how many attempts have failed at the step
 * @param trouble what went wrong last at the step; empty if nothing has
 * @param isStuck whether only another release, a person, or the mending of something else will help
 * @param isUnclear whether a call that failed may have worked
 * @param undoBecause why it is taken back, once that is decided; empty before
 * @param done the steps that are done and not taken back, in their order
 * @param early the steps whose value has arrived, although they are not done. A later step in this list needs nothing
 *     more and is passed when it is reached. For the current step, see {@link #hasUnstoredResult}
 */
@Wire("Workflow.Progress")
public record SagaProgress(
        SagaPhase phase,
        String step,
        AwaitedInput awaited,
        int turn,
        long sinceMillis,
        int failures,
        String trouble,
        boolean isStuck,
        boolean isUnclear,
        String undoBecause,
        List<String> done,
        List<String> early) {
    /** That of a workflow which nobody has started. */
    public static final SagaProgress NOT_STARTED =
            new SagaProgress(SagaPhase.NEW, "", AwaitedInput.NONE, 0, 0, 0, "", false, false, "", List.of(), List.of());

    public SagaProgress {
        done = List.copyOf(done);
        early = List.copyOf(early);
    }

    /** Returns whether the current step is known to have succeeded, but its result is not in the plan. */
    public boolean hasUnstoredResult() {
        return phase == SagaPhase.RUNNING && isUnclear && early.contains(step);
    }

    /** Whether nothing more will happen. */
    public boolean isFinished() {
        return phase == SagaPhase.DONE || phase == SagaPhase.UNDONE;
    }
}
