package dev.muster.sharding.workflow;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.SagaPhase;
import dev.muster.sharding.saga.WorkflowState;
import dev.muster.sharding.workflow.StepAction.StepFunctionFailed;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The boundary around the functions of a workflow's steps. Whatever they throw or return comes back as a value that the
 * workflow can store, so the entity never fails and keeps answering its operator.
 *
 * <p>This includes errors of the virtual machine. A workflow is woken by a stored reminder, so a step that allocates too
 * much would otherwise take down one node after another.
 */
record StepInvoker(EntityName workflow, TypeProtocol protocol) {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** Leaves room for the progress to grow by step names and reasons, so that a failure can always be stored. */
    private static final int MAX_STATE_BYTES = WireCodec.MAX_VALUE_BYTES - (64 << 10);

    /**
     * The outcome of {@code keep}.
     *
     * @param plan the new plan, or the unchanged one after a failure
     * @param failure the reason if it failed
     * @param isUnstorable whether the function worked, but returned a plan that cannot be stored
     */
    record KeepResult<P>(P plan, @Nullable String failure, boolean isUnstorable) {}

    /** Runs the step's function, or its compensation while the workflow is being undone. */
    <P> StepAction runStepOrCompensation(StepDefinition<P, ?> step, SagaPhase phase, P plan) {
        try {
            return phase == SagaPhase.UNDOING ? step.runCompensationFunction(plan) : step.runStepFunction(plan);
        } catch (Throwable thrown) {
            logFailure("Function", step, thrown);
            return new StepFunctionFailed(describeFailure(thrown));
        }
    }

    /** Puts a result into the plan, and checks that the new plan can be stored with {@code state}. */
    <P> KeepResult<P> applyResultToPlan(
            StepDefinition<P, ?> step, WorkflowState<P> state, P plan, @Nullable Object result) {
        if (!step.hasKeepFunction()) {
            return new KeepResult<>(plan, null, false);
        }
        P newPlan;
        try {
            newPlan = step.runKeepFunction(plan, result);
        } catch (Throwable thrown) {
            logFailure("Function keep(...)", step, thrown);
            return new KeepResult<>(plan, describeFailure(thrown), false);
        }
        try {
            requireStorable(state.withPlanAndProgress(newPlan, state.progress()));
            return new KeepResult<>(newPlan, null, false);
        } catch (Throwable thrown) { // the plan's constructor, accessors and equals are user code too
            return new KeepResult<>(
                    plan, "the result of [" + step.name() + "] cannot be stored: " + describeFailure(thrown), true);
        }
    }

    /**
     * Checks that a state can be written and read back; one that cannot be read would fail every recovery.
     *
     * @throws UnserializableMessage if it cannot
     */
    void requireStorable(WorkflowState<?> state) {
        EncodedValue encoded = protocol.encodeState(state);
        if (encoded.cbor().size() > MAX_STATE_BYTES) {
            throw new UnserializableMessage("the state of " + workflow + " has "
                    + encoded.cbor().size() + " bytes, more than the " + MAX_STATE_BYTES + " that can be stored");
        }
        protocol.decodeState(encoded);
    }

    /** Returns a non-empty description, even of an exception whose own methods fail. */
    static String describeFailure(Throwable thrown) {
        try {
            String text = thrown.toString();
            return text.isEmpty() ? thrown.getClass().getName() : text;
        } catch (Throwable secondaryFailure) {
            return thrown.getClass().getName();
        }
    }

    private void logFailure(String functionName, StepDefinition<?, ?> step, Throwable thrown) {
        try {
            LOG.warn("{} of step [{}] failed in workflow {}", functionName, step.name(), workflow, thrown);
        } catch (Throwable secondaryFailure) { // the logger calls the exception's methods
            LOG.warn(
                    "{} of step [{}] failed in workflow {}: [{}]",
                    functionName,
                    step.name(),
                    workflow,
                    describeFailure(thrown));
        }
    }
}
