package dev.muster.benchmarks.workflows;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Muster's workflows on a single node with default settings. */
final class MusterWorkflows implements WorkflowSubject {
    private static final Duration ASK_TIMEOUT = Duration.ofMinutes(1);

    private final Node node;

    public record Plan(int value) {}

    /** A workflow declares its steps in its constructor, so each length is an entity type of its own. */
    public abstract static class CallChain<W extends CallChain<W>> extends Workflow<W, Plan> {
        CallChain(CountingService service, int steps) {
            for (int index = 0; index < steps; index++) {
                step(
                                "step-" + index,
                                plan -> call(key -> CompletableFuture.completedFuture(service.increment(plan.value()))))
                        .keep((plan, result) -> new Plan(result));
            }
        }
    }

    public static final class OneStep extends CallChain<OneStep> {
        OneStep(CountingService service) {
            super(service, 1);
        }
    }

    public static final class ThreeSteps extends CallChain<ThreeSteps> {
        ThreeSteps(CountingService service) {
            super(service, 3);
        }
    }

    public static final class TenSteps extends CallChain<TenSteps> {
        TenSteps(CountingService service) {
            super(service, 10);
        }
    }

    MusterWorkflows(NamedValues store, CountingService service) {
        node = BenchStore.configure(Node.named("bench"), store)
                .entity(OneStep.class, () -> new OneStep(service))
                .entity(ThreeSteps.class, () -> new ThreeSteps(service))
                .entity(TenSteps.class, () -> new TenSteps(service))
                .start();
    }

    @Override
    public void run(String id, int steps) {
        switch (steps) {
            case 1 -> startAndAwaitEnd(node.entity(OneStep.class, id));
            case 3 -> startAndAwaitEnd(node.entity(ThreeSteps.class, id));
            case 10 -> startAndAwaitEnd(node.entity(TenSteps.class, id));
            default -> throw new IllegalArgumentException("steps must be 1, 3 or 10, was " + steps);
        }
    }

    private static <W extends CallChain<W>> void startAndAwaitEnd(EntityRef<W> workflow) {
        CompletableFuture<WorkflowStatus> started =
                workflow.ask(Workflow.<W, Plan>start(new Plan(0)), ASK_TIMEOUT).toCompletableFuture();
        WorkflowStatus status = workflow.ask(Workflow.<W, Plan>end(), ASK_TIMEOUT)
                .toCompletableFuture()
                .join();
        started.join();
        if (status.phase() != WorkflowStatus.Phase.DONE) {
            throw new IllegalStateException(workflow + " ended as " + status);
        }
    }
}
