package dev.muster.sharding.workflow;

import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.AwaitedInput;
import java.time.Duration;
import java.util.function.Consumer;

/** The action that a step function or compensation function returned. Users see it as a {@link WorkflowAction}. */
public sealed interface StepAction {
    /** Returns the kind of input that the workflow waits for once it has started this action. */
    default AwaitedInput awaitedInput() {
        if (this instanceof Ask) {
            return AwaitedInput.ANSWER;
        }
        return this instanceof Call
                ? AwaitedInput.CALL
                : this instanceof Pause ? AwaitedInput.TIME : AwaitedInput.VALUE;
    }

    record Ask(EntityName to, EncodedValue message) implements StepAction {}

    record Call(Consumer<ServiceCallAttempt> start) implements StepAction {}

    record Pause(Duration duration) implements StepAction {}

    record AwaitSignal() implements StepAction {}

    record Nothing() implements StepAction {}

    record Refuse(String reason) implements StepAction {}

    /** The step function threw or returned null. */
    record StepFunctionFailed(String reason) implements StepAction {}
}
