package dev.muster.runtime.generator.limits;

import dev.muster.sharding.BlockingService;
import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Makes limited calls from a step, from branches, from items and from their compensations. */
final class Purchase extends Workflow<Purchase, Purchase.Plan> {
    /** More than the service and the kit's faults make fail, so a step that uses them up has counted a wait. */
    private static final int ATTEMPTS = 25;

    private static final Duration BACKOFF = Duration.ofMillis(50);

    record Plan(boolean hasBranches, List<String> items, boolean isRefused) {}

    Purchase(
            RateLimit limit,
            Function<String, CompletionStage<String>> service,
            BlockingService<String> blockingService,
            Duration deadline,
            boolean limitsUndo) {
        WorkflowStep<Plan, String> charge = step("charge", plan -> call(service))
                .limit(limit)
                .retry(ATTEMPTS, BACKOFF)
                .within(deadline)
                .undo(plan -> call(service));
        parallel(
                        "notify",
                        branch("mail", plan -> call(service)).limit(limit).retry(ATTEMPTS, BACKOFF),
                        branch("text", plan -> callBlocking(blockingService))
                                .limit(limit)
                                .retry(ATTEMPTS, BACKOFF))
                .when(Plan::hasBranches);
        ForEachStep<Plan, String, String> ship =
                forEach("ship", Plan::items, item -> item, (plan, item) -> call(service));
        ship.limit(limit).retry(ATTEMPTS, BACKOFF).concurrency(3).undo((plan, item) -> call(service));
        step("confirm", plan -> plan.isRefused() ? refuse("planned refusal") : ask(Sales.class, id(), new Sales.Add()));
        if (limitsUndo) {
            charge.limitUndo(limit);
            ship.limitUndo(limit);
        }
    }
}
