package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;
import java.util.Arrays;

/** A workflow that charges under a rate limit, and refunds under it if it is sold out. */
final class Purchase extends Workflow<Purchase, Purchase.Plan> {
    /** The tests also run this class on a version of Muster without rate limits. */
    private static final boolean HAS_LIMITS = Arrays.stream(WorkflowStep.class.getMethods())
            .anyMatch(method -> method.getName().equals("limit"));

    record Plan(String customer, boolean isSoldOut) {}

    /** Registers the workflow. The nodes also need the flag {@link ProviderLog#NAME}. */
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(
                    Purchase.class, Purchase::new, EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(2)));
        }
    }

    Purchase() {
        int rate = HAS_LIMITS ? ProviderQuota.perSecond() : ProviderLog.UNLIMITED;
        WorkflowStep<Plan, String> charge = step("charge", plan -> call(key -> ProviderLog.call(key, rate)))
                .retry(100, Duration.ofMillis(100))
                .undo(plan -> call(key -> ProviderLog.call(key, rate)));
        if (HAS_LIMITS) {
            RateLimit limit = RateLimit.perSecond("provider", rate);
            charge.limit(limit).limitUndo(limit);
        }
        step("deliver", plan -> plan.isSoldOut() ? refuse("sold out") : nothing());
    }
}
