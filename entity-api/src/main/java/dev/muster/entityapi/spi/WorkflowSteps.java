package dev.muster.entityapi.spi;

import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowGraph;
import java.time.Duration;
import java.util.function.Function;

/** Collects what the constructor of a {@link Workflow} declares. */
public interface WorkflowSteps<P> {
    /** Creates a step, which has yet to be added as a step or as a branch. */
    <R> StepOptions<P, R> newStep(String name, WorkflowGraph.Kind kind, Function<P, DeclaredAction> stepFunction);

    /** Adds a step, and returns false if its name is taken. */
    boolean addStep(StepOptions<P, ?> step);

    /** Adds a branch, which one {@code parallel} step must claim. */
    void addBranch(StepOptions<P, ?> branch);

    /** Returns false if the argument is not a branch, or has been claimed before. */
    boolean claimBranch(StepOptions<P, ?> branch);

    /** Returns whether a signal type is used, and only by {@code waitForAny} steps. */
    boolean isSharedSignal(Class<?> signalType);

    void setRetention(Duration duration);

    void setEarlySignalRetention(Duration duration);

    /** Validates the declarations and returns their public description. */
    WorkflowGraph describeGraph();
}
