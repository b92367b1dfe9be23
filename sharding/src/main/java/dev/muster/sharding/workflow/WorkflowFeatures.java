package dev.muster.sharding.workflow;

import dev.muster.sharding.core.behavior.ProcessState;
import dev.muster.sharding.core.entity.ClusterFeatures;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.schema.EntitySchema;
import dev.muster.sharding.workflow.saga.WorkflowState;
import org.jspecify.annotations.Nullable;

/** Adds the check that workflows need while the release contract still has a schema without workflow graphs. */
public interface WorkflowFeatures extends ClusterFeatures {
    @Override
    default void checkProcessState(ProcessState state, @Nullable EntitySchema reader) {
        if (state instanceof WorkflowState<?> workflow
                && workflow.flow() != null
                && reader != null
                && !WorkflowType.supportsGraphs(reader)) {
            throw new ReleaseMismatchException(
                    "an earlier version of Muster may be rolled back to, and cannot continue a workflow with loops, failure transitions, branches or children");
        }
    }
}
