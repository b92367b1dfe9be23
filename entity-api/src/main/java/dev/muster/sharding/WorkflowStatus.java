package dev.muster.sharding;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.muster.entityapi.spi.Redaction;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.time.Instant;

/**
 * The status of a {@link Workflow}, which is the reply to {@link Workflow#status} and most other workflow requests.
 *
 * @param phase the overall state of the workflow
 * @param step the name of the step that is running, waiting or being compensated; empty before the start and after the
 *     end
 * @param since when the workflow reached that step, or when it finished
 * @param detail the last failure at this step, or else the reason why the workflow was aborted; empty if nothing has
 *     failed. While a call waits for a rate limit, the text names that limit first. It can quote an exception, so it is
 *     for logs and operators, and JSON has {@link #reason()} in its place
 */
@Wire("Workflow.Status")
public record WorkflowStatus(
        Phase phase,
        String step,
        Instant since,
        @Wire("reason") @JsonAlias("reason") String detail) {
    /** The overall state of a workflow. */
    @Wire("Workflow.StatusPhase")
    public enum Phase {
        /** The workflow has not been started. */
        NEW,
        /** The workflow is executing a step. */
        RUNNING,
        /** The workflow is waiting for a pause to end, for a signal, or for its turn under a {@link RateLimit}. */
        WAITING,
        /**
         * The workflow has been aborted. It is compensating its completed steps, or is first waiting for the outcome of
         * the current step.
         */
        UNDOING,
        /**
         * A step or compensation keeps failing. The workflow retries it with backoff until it succeeds or an operator
         * intervenes with {@link Workflow#retry}, {@link Workflow#skip} or {@link Workflow#undo}.
         */
        STUCK,
        /** All steps have completed. This phase is final. */
        DONE,
        /** The workflow was aborted, and all its compensations have completed. This phase is final. */
        UNDONE
    }

    /**
     * Returns whether the workflow has finished, which means that its phase is {@link Phase#DONE} or
     * {@link Phase#UNDONE}.
     */
    public boolean isOver() {
        return phase == Phase.DONE || phase == Phase.UNDONE;
    }

    /**
     * Returns why the workflow has been undone, in words that can be shown to callers outside the application: the
     * rejection, the missed deadline or the text of an {@link Workflow#undo}, and otherwise a fixed sentence. It never
     * quotes an exception, and is empty in every phase but {@link Phase#UNDONE}.
     */
    public String reason() {
        return phase == Phase.UNDONE ? Redaction.toVisibleReason(detail) : "";
    }

    /** Has the {@link #reason()}, and omits the {@link #detail()}. */
    @Override
    public final String toString() {
        return "WorkflowStatus[phase=" + phase + ", step=" + step + ", since=" + since + ", reason=" + reason() + "]";
    }

    /** An application's own Jackson mapper, such as that of a Spring controller, writes this instead. */
    @JsonValue
    Visible toVisible() {
        return new Visible(phase, step, since, reason(), isOver());
    }

    record Visible(Phase phase, String step, Instant since, String reason, boolean over) {}
}
