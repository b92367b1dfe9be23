package dev.muster.workflows.runner;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.spi.DeclaredAction;
import dev.muster.sharding.WorkflowAction;
import dev.muster.workflows.saga.AwaitedInput;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/** The action that a step function or compensation function returned. Users see it as a {@link WorkflowAction}. */
public sealed interface StepAction extends DeclaredAction {
    static StepAction of(DeclaredAction action) {
        return (StepAction) action;
    }

    /** Returns the kind of input that the workflow waits for once it has started this action. */
    default AwaitedInput awaitedInput() {
        if (this instanceof Ask
                || this instanceof StartChild
                || this instanceof UndoChild
                || this instanceof StartBranches) {
            return AwaitedInput.ANSWER;
        }
        return this instanceof Call
                ? AwaitedInput.CALL
                : this instanceof Pause ? AwaitedInput.TIME : AwaitedInput.VALUE;
    }

    record Ask(EntityName to, Object request, EncodedValue message) implements StepAction {}

    record Call(Consumer<ServiceCallAttempt> start) implements StepAction {}

    record Pause(Duration duration) implements StepAction {}

    record AwaitSignal() implements StepAction {}

    record Nothing() implements StepAction {}

    record Refuse(String code, String reason) implements StepAction {
        Refuse(String reason) {
            this("", reason);
        }
    }

    /** Starts a child workflow with the request that {@code encodeStart} returns for the child's depth. */
    record StartChild(String typeName, IntFunction<EncodedValue> encodeStart) implements StepAction {}

    record UndoChild() implements StepAction {}

    record StartBranches(List<String> keys) implements StepAction {}

    record ConditionFalse() implements StepAction {}

    record Choice(String target) implements StepAction {}

    /** The step function threw or returned null. */
    record StepFunctionFailed(String reason) implements StepAction {}
}
