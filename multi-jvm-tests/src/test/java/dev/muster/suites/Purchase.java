package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.testkit.NodeSetup;
import java.time.Duration;

/** A workflow that charges under a rate limit, and refunds under it if it is sold out. */
final class Purchase extends Workflow<Purchase, Purchase.Plan> {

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
        int rate = ProviderQuota.perSecond();
        RateLimit limit = RateLimit.perSecond("provider", rate);
        step("charge", plan -> call(key -> ProviderLog.call(key, rate)))
                .retry(100, Duration.ofMillis(100))
                .undo(plan -> call(key -> ProviderLog.call(key, rate)))
                .limit(limit)
                .limitUndo(limit);
        step("deliver", plan -> plan.isSoldOut() ? refuse("sold out") : nothing());
    }
}
