package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.workflows.saga.SagaPhase;
import java.util.stream.Stream;

/** Decides whether the scenario contains a cause for the failure of a step. */
record FailureCauses(Ledger ledger, SimulatedCluster cluster) {
    boolean explains(Run run, String step, Cause cause) {
        Stream<Operation> operations = run.operations.stream().filter(operation -> operation.step.name.equals(step));
        return switch (cause) {
            case REFUSED -> hasTooManyPasses(run, step) || operations.anyMatch(FailureCauses::isRefused);
            case RETRIES_EXHAUSTED -> operations.anyMatch(this::hasUsedAllAttempts);
            case TIMED_OUT -> run.overdueSteps.contains(step);
            case REQUESTED -> run.repairs.stream().anyMatch(repair -> !repair.isSkip);
            case PARENT -> ledger.findOperation(run.name).run.hasFailed;
            case UNKNOWN -> false;
        };
    }

    private static boolean hasTooManyPasses(Run run, String name) {
        Step step = run.graph.find(Release.FIRST, name);
        return step != null && run.plan().pass() >= step.passLimit;
    }

    private static boolean isRefused(Operation operation) {
        return operation.task.kind() == Kind.CHILD
                ? operation.child != null && operation.child.progress().phase() == SagaPhase.UNDONE
                : operation.isRefused;
    }

    /** A restart, a release and a function that throws are not attempts. */
    private boolean hasUsedAllAttempts(Operation operation) {
        long lostResults = cluster.faults().injected().stream()
                .filter(strike -> strike.kind() == InjectedFault.LOST_CALL_RESULT)
                .count();
        return operation.task.kind() == Kind.CALL
                && operation.failedAttempts + lostResults >= operation.task.attempts();
    }
}
