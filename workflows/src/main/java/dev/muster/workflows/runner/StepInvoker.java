package dev.muster.workflows.runner;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.runner.StepAction.StepFunctionFailed;
import dev.muster.workflows.saga.WorkflowState;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Invokes the user's step, compensation and {@code keep} functions, and converts anything that they throw into a value
 * that the workflow can store. The workflow's entity therefore never fails, and keeps responding to operator requests.
 *
 * <p>This includes {@code VirtualMachineError}. A stored reminder reactivates a workflow wherever it moves, so a step
 * that runs out of memory would otherwise take down one node after another.
 */
record StepInvoker(EntityName workflow, TypeProtocol protocol) {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /**
     * The size limit of a workflow's state. It leaves 64 KiB for step names, history and failure reasons, so that a
     * failure can always be stored.
     */
    private static final int MAX_STATE_BYTES = WireCodec.MAX_VALUE_BYTES - (64 << 10);

    /**
     * The outcome of running a step's {@code keep} function.
     *
     * @param plan the new plan, or the unchanged one after a failure
     * @param failure the reason for the failure, or null after a success
     * @param isUnstorable whether the function returned normally, but with a plan that cannot be stored
     */
    record KeepResult<P>(P plan, @Nullable String failure, boolean isUnstorable) {}

    /** Runs a step function or a compensation function. A failure is logged and returned as an action. */
    StepAction run(StepDefinition<?, ?> step, Supplier<StepAction> function) {
        try {
            return function.get();
        } catch (Throwable thrown) {
            logFailure("Function", step, thrown);
            return new StepFunctionFailed(ThrowableText.describe(thrown));
        }
    }

    /**
     * Runs the step's {@code keep} function, if it has one. The function gets a copy of the plan, because it may change
     * that in place and then fail or run again.
     *
     * @param checkChange receives the new plan and the encoding of the old one if they differ, and throws if the change
     *     cannot be stored. It returns false if the change has to wait for the calls of other branches
     */
    <P> KeepResult<P> applyResultToPlan(
            StepDefinition<P, ?> step, P plan, @Nullable Object result, BiPredicate<P, byte[]> checkChange) {
        if (!step.hasKeepFunction()) {
            return new KeepResult<>(plan, null, false);
        }
        byte[] encoded;
        P newPlan;
        try {
            encoded = plans().encodeUnchecked(plan);
            newPlan = step.runKeepFunction(plans().decode(encoded), result);
        } catch (Throwable thrown) {
            logFailure("Function keep(...)", step, thrown);
            return new KeepResult<>(plan, ThrowableText.describe(thrown), false);
        }
        try {
            byte[] newEncoded = plans().encode(newPlan);
            if (Arrays.equals(encoded, newEncoded)) {
                return new KeepResult<>(plan, null, false);
            }
            return checkChange.test(newPlan, encoded)
                    ? new KeepResult<>(newPlan, null, false)
                    : new KeepResult<>(
                            plan,
                            "the plan is too large to store the result of [" + step.name()
                                    + "] before the calls of the other branches have ended",
                            false);
        } catch (Throwable thrown) { // The plan's constructor and accessors are user code too.
            return new KeepResult<>(
                    plan,
                    "the result of [" + step.name() + "] cannot be stored: " + ThrowableText.describe(thrown),
                    true);
        }
    }

    PlanCodec plans() {
        return ((WorkflowType) Objects.requireNonNull(protocol.process())).planCodec();
    }

    /** Converts an encoded plan to the stored format of a pinned one, which is a state that has only this plan. */
    byte[] encodeForPinning(byte[] encodedPlan) {
        Object plan = plans().decode(encodedPlan);
        return protocol.encodeStateUnchecked(WorkflowState.notStarted().withInitialPlan(plan, 0))
                .cbor()
                .bytes();
    }

    /**
     * Checks that a state can be encoded and decoded again. A stored state that cannot be decoded would make every
     * recovery fail.
     *
     * @throws UnserializableMessage if the state cannot be encoded or decoded, or is too large
     */
    void requireStorable(WorkflowState<?> state) {
        requireSmallEnough(state);
        plans().encode(Objects.requireNonNull(state.currentPlan()));
    }

    /** Returns whether a state's plans leave so much room that it certainly fits, provided that it has no flow. */
    boolean leavesRoom(@Nullable Object initialPlan, Object currentPlan) {
        return plans().encodeUnchecked(initialPlan).length + plans().encodeUnchecked(currentPlan).length
                < MAX_STATE_BYTES / 2;
    }

    /** Is like {@link #requireStorable}, for a state whose plans are known to be readable. */
    void requireSmallEnough(WorkflowState<?> state) {
        requireWithinLimit(protocol.encodeStateUnchecked(state));
    }

    private void requireWithinLimit(EncodedValue encoded) {
        if (encoded.cbor().size() > MAX_STATE_BYTES) {
            throw new UnserializableMessage("the state of " + workflow + " has "
                    + encoded.cbor().size() + " bytes, more than the " + MAX_STATE_BYTES + " that can be stored");
        }
    }

    private void logFailure(String functionName, StepDefinition<?, ?> step, Throwable thrown) {
        ApplicationFailures.report(workflow.type() + " [" + workflow.id() + "]", thrown);
        LOG.warn("{} of step [{}] failed in workflow {}", functionName, step.name(), workflow, thrown);
    }
}
