package dev.muster.runtime.generator.graphs;

/** A signal that the workload has sent, and the reply that it got. */
final class SentSignal {
    final String workflowId;
    final int type;

    /** The run that had the id at that time; null if none had been started. */
    final Run run;

    final boolean isEarly;
    boolean isAcknowledged;
    boolean isRejected;

    SentSignal(String workflowId, int type, Run run, boolean isEarly) {
        this.workflowId = workflowId;
        this.type = type;
        this.run = run;
        this.isEarly = isEarly;
    }

    @Override
    public String toString() {
        return "signal of type " + type + " to " + workflowId;
    }
}
