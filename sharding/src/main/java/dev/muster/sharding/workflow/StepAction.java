package dev.muster.sharding.workflow;

import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.Awaited;
import java.time.Duration;
import java.util.function.Consumer;

/** The action that a step function returned. Users see it as a {@link WorkflowAction}. */
public sealed interface StepAction {
    /** Returns what the workflow waits for once it has started this action. */
    default Awaited awaited() {
        if (this instanceof Ask) {
            return Awaited.ANSWER;
        }
        return this instanceof Call ? Awaited.CALL : this instanceof Pause ? Awaited.TIME : Awaited.VALUE;
    }

    record Ask(EntityName to, Encoded message) implements StepAction {}

    record Call(Consumer<WorkflowAttempt> start) implements StepAction {}

    record Pause(Duration time) implements StepAction {}

    record Receive() implements StepAction {}

    record Nothing() implements StepAction {}

    record Refuse(String reason) implements StepAction {}

    /** The step function threw an exception. */
    record Thrown(String text) implements StepAction {}
}
