package dev.muster.sharding.workflow;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.Phase;
import dev.muster.sharding.saga.Run;
import dev.muster.sharding.workflow.StepAction.Thrown;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The boundary around the functions of a workflow's steps. Whatever they throw or return comes back as a value that the
 * workflow can store, so the entity never fails and keeps answering its operator.
 *
 * <p>This includes errors of the virtual machine. A workflow is woken by a stored reminder, so a step that allocates too
 * much would otherwise take down one node after another.
 */
record WorkflowCode(EntityName workflow, TypeProtocol protocol) {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** Leaves room for the progress to grow by step names and reasons, so that a failure can always be stored. */
    private static final int MAX_STATE_BYTES = WireCodec.LARGEST_VALUE - (64 << 10);

    /**
     * The outcome of {@code keep}.
     *
     * @param plan the new plan, or the unchanged one after a failure
     * @param failure the reason if it failed
     * @param isUnstorable whether the function worked, but returned a plan that cannot be stored
     */
    record Kept<P>(P plan, @Nullable String failure, boolean isUnstorable) {}

    /** Runs the step's function, or its compensation while the workflow is being undone. */
    <P> StepAction decide(StepDefinition<P, ?> step, Phase phase, P plan) {
        try {
            return phase == Phase.UNDOING ? step.undo(plan) : step.act(plan);
        } catch (Throwable thrown) {
            log("The function", step, thrown);
            return new Thrown(describe(thrown));
        }
    }

    /** Puts a result into the plan, and checks that the new plan can be stored with {@code run}. */
    <P> Kept<P> keep(StepDefinition<P, ?> step, Run<P> run, P plan, @Nullable Object value) {
        if (!step.keeps()) {
            return new Kept<>(plan, null, false);
        }
        P next;
        try {
            next = step.kept(plan, value);
        } catch (Throwable thrown) {
            log("keep(...)", step, thrown);
            return new Kept<>(plan, describe(thrown), false);
        }
        try {
            requireStorable(run.at(next, run.progress()));
            return new Kept<>(next, null, false);
        } catch (Throwable thrown) { // the plan's constructor, accessors and equals are user code too
            return new Kept<>(plan, "the result of [" + step.name() + "] cannot be stored: " + describe(thrown), true);
        }
    }

    /**
     * Checks that a state can be written and read back; one that cannot be read would fail every recovery.
     *
     * @throws UnserializableMessage if it cannot
     */
    void requireStorable(Run<?> run) {
        Encoded encoded = protocol.state(run);
        if (encoded.cbor().size() > MAX_STATE_BYTES) {
            throw new UnserializableMessage("the state of " + workflow + " has "
                    + encoded.cbor().size() + " bytes, more than the " + MAX_STATE_BYTES + " that can be stored");
        }
        protocol.state(encoded);
    }

    /** Returns a non-empty description, even of an exception whose own methods fail. */
    static String describe(Throwable thrown) {
        try {
            String text = thrown.toString();
            return text.isEmpty() ? thrown.getClass().getName() : text;
        } catch (Throwable broken) {
            return thrown.getClass().getName();
        }
    }

    private void log(String function, StepDefinition<?, ?> step, Throwable thrown) {
        try {
            LOG.warn("{} of the step [{}] of {} failed", function, step.name(), workflow, thrown);
        } catch (Throwable broken) { // the logger calls the exception's methods
            LOG.warn("{} of the step [{}] of {} failed: [{}]", function, step.name(), workflow, describe(thrown));
        }
    }
}
