package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.List;

/**
 * The stored form of a {@link Saga}. The component names are part of the storage format.
 *
 * @param phase whether the workflow is executing steps, compensating them, or finished
 * @param step the name of the step that is being executed or compensated; empty before the start and after the end
 * @param awaited the kind of input that the step is waiting for
 * @param turn a sequence number that increases with every change of step. Replies and reminders carry it, so that stale
 *     ones for an earlier step can be ignored
 * @param sinceMillis when the workflow reached this step or finished, in epoch milliseconds
 * @param failures the number of failed attempts at this step
 * @param trouble the last failure at this step; empty if there was none. See also {@link #awaitedLimit}
 * @param isStuck whether the workflow needs outside help, such as a new release, an operator or the repair of a service
 * @param isUnclear whether the step may have taken effect although it has not completed, for example after a failed
 *     call
 * @param undoBecause the reason why the workflow was aborted; empty if it has not been
 * @param done the steps that have completed and have not been compensated, in order
 * @param early the steps whose signal or result has arrived although they have not completed. A later step in this list
 *     completes as soon as it is reached. For the current step, see {@link #hasUnstoredResult}. It also has the marks of
 *     {@link Saga#recordUndo}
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
    /** The progress of a workflow that has not been started. */
    public static final SagaProgress NOT_STARTED =
            new SagaProgress(SagaPhase.NEW, "", AwaitedInput.NONE, 0, 0, 0, "", false, false, "", List.of(), List.of());

    // These two are part of the storage format, and must never be reworded.
    private static final String LIMIT_WAIT_PREFIX = "waiting for the rate limit [";
    private static final String FAILURE_SEPARATOR = "]; last failure: ";

    public SagaProgress {
        done = List.copyOf(done);
        early = List.copyOf(early);
    }

    /** Returns the progress of a saga that has completed its only step. */
    public static SagaProgress completed(String step) {
        return new SagaProgress(
                SagaPhase.DONE, "", AwaitedInput.NONE, 0, 0, 0, "", false, false, "", List.of(step), List.of());
    }

    /** Returns whether the current step is known to have succeeded, but its result could not be stored in the plan. */
    public boolean hasUnstoredResult() {
        return phase == SagaPhase.RUNNING && isUnclear && early.contains(step);
    }

    /** Returns whether the current step has ended, and the workflow is stuck because the next one is open. */
    public boolean isBetweenSteps() {
        return phase == SagaPhase.RUNNING && awaited == AwaitedInput.NONE && isStuck && !isUnclear;
    }

    /**
     * Returns the rate limit for which the next attempt is waiting, or an empty string. The wait is stored as a backoff
     * with a fixed beginning of {@code trouble}.
     */
    public String awaitedLimit() {
        int end = trouble.indexOf(']');
        return awaited == AwaitedInput.RETRY && trouble.startsWith(LIMIT_WAIT_PREFIX) && end >= 0
                ? trouble.substring(LIMIT_WAIT_PREFIX.length(), end)
                : "";
    }

    public boolean waitsForLimit() {
        return !awaitedLimit().isEmpty();
    }

    static String withLimitWait(String limitName, String lastFailure) {
        return LIMIT_WAIT_PREFIX + limitName + (lastFailure.isEmpty() ? "]" : FAILURE_SEPARATOR + lastFailure);
    }

    /** Keeps a failure that quotes the status of another workflow from being taken for a wait. */
    static String asFailure(String reason) {
        return reason.startsWith(LIMIT_WAIT_PREFIX) ? "failed: " + reason : reason;
    }

    static String withoutLimitWait(String trouble) {
        if (!trouble.startsWith(LIMIT_WAIT_PREFIX)) {
            return trouble;
        }
        int separator = trouble.indexOf(FAILURE_SEPARATOR);
        return separator < 0 ? "" : trouble.substring(separator + FAILURE_SEPARATOR.length());
    }

    public boolean isFinished() {
        return phase == SagaPhase.DONE || phase == SagaPhase.UNDONE;
    }
}
