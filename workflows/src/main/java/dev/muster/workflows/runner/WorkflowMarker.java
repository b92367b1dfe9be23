package dev.muster.workflows.runner;

import dev.muster.sharding.WorkflowStatus;
import java.util.Arrays;

/**
 * Marks a workflow's own rejections that have no code, whose text may quote an exception and must not reach the caller
 * of another workflow. <b>Stored replies contain these texts, so they must never be reworded.</b>
 */
enum WorkflowMarker {
    STATUS(": WorkflowStatus[phase="),
    UNSTORABLE_PLAN("] cannot store its plan:"),
    UNSTORABLE_SIGNAL("] cannot store the signal for ["),
    AWAITING_RESULT("] is waiting for the result of the step [");

    private final String text;

    WorkflowMarker(String text) {
        this.text = text;
    }

    /** Returns the marker as the continuation of a workflow's name, which ends with a bracket. */
    String afterName() {
        return text.substring(1);
    }

    /** Appends a status to a reason. */
    static String withStatus(String reason, WorkflowStatus status) {
        return reason + STATUS.text + status.phase() + ", step=" + status.step() + ", since=" + status.since()
                + ", reason=" + status.detail() + "]";
    }

    static boolean occursIn(String reason) {
        return Arrays.stream(values()).anyMatch(marker -> reason.contains(marker.text));
    }
}
