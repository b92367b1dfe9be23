package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entityapi.spi.Redaction;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.sharding.Effect;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestRejected;
import dev.muster.workflows.saga.WorkflowState;

/** The rejections with a code that a workflow's built-in requests can get. */
final class WorkflowRejections {
    private static final String PLAN_MISMATCH = "plan-mismatch";
    private static final String UNDONE = "workflow-undone";

    private WorkflowRejections() {}

    static EncodedReply unknown(EntityName workflow) {
        return FailureCodec.rejected(
                WorkflowRuntime.UNKNOWN_CODE, workflow + " is unknown: it has not been started, or has been erased");
    }

    static <R> Effect<R> planMismatch(EntityName workflow) {
        return new Effect.Reject<>(workflow + " was started with another plan", PLAN_MISMATCH);
    }

    /** Returns the code to store for a rejection that the application has written for its caller. */
    static String codeOrDefault(String code) {
        return code.isEmpty() ? UNDONE : code;
    }

    /** Returns the code to store for the rejection of a call, or an empty string if Muster has written its reason. */
    static String codeForCaller(RequestRejected rejected) {
        return rejected.reason() == FailureReason.REJECTED
                ? codeForCaller(rejected.code().orElse(""), String.valueOf(rejected.getMessage()))
                : "";
    }

    /** Returns the code to store for an entity's rejection, or an empty string if Muster has written its reason. */
    static String codeForCaller(String code, String reason) {
        boolean isBuiltIn = code.equals(PLAN_MISMATCH)
                || code.equals(WorkflowRuntime.UNKNOWN_CODE)
                || FailureCodec.isUndeliveredReason(reason)
                || WorkflowMarker.occursIn(reason);
        return isBuiltIn ? "" : codeOrDefault(code);
    }

    /**
     * Only a reason that is stored with a code was written for the caller. Any other may quote an exception, even that of
     * a refused step, which can be a child's.
     */
    static BehaviorOutput.Reject undone(WorkflowState<?> state) {
        WorkflowState.Rejection rejection = state.rejection();
        return rejection != null && rejection.reason().equals(state.progress().undoBecause())
                ? new BehaviorOutput.Reject(rejection.code(), rejection.text(), true)
                : new BehaviorOutput.Reject(UNDONE, Redaction.UNDONE, true);
    }
}
