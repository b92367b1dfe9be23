package dev.muster.sharding.workflow;

import dev.muster.sharding.core.behavior.ProcessState;
import dev.muster.sharding.core.entity.ClusterFeatures;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.schema.EntitySchema;
import dev.muster.sharding.workflow.saga.WorkflowState;
import org.jspecify.annotations.Nullable;

/** Adds the features that workflows need from all members. */
public interface WorkflowFeatures extends ClusterFeatures {
    /** Returns whether all members can continue workflows with loops, detours, branches and children. */
    default boolean supportsWorkflowGraphs() {
        return true;
    }

    /** Returns whether all members can continue a workflow that is between two steps. */
    default boolean supportsOpenWorkflowSteps() {
        return true;
    }

    @Override
    default void checkProcessState(ProcessState state, @Nullable EntitySchema reader) {
        if (!(state instanceof WorkflowState<?> workflow)) {
            return;
        }
        if (workflow.progress().isBetweenSteps() && !supportsOpenWorkflowSteps()) {
            throw new ReleaseMismatchException(
                    "an earlier version of Muster is running, and cannot continue a workflow whose next step is open: "
                            + workflow.progress().trouble());
        }
        if (workflow.flow() != null
                && (!supportsWorkflowGraphs() || (reader != null && !WorkflowType.supportsGraphs(reader)))) {
            throw new ReleaseMismatchException(
                    "an earlier version of Muster is running or may be rolled back to, and cannot continue a workflow with loops, failure transitions, branches or children");
        }
    }
}
