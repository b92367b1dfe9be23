package dev.muster.runtime.context;

import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A workflow with every kind of step, each of which records the context that it has. */
final class Audit extends Workflow<Audit, Audit.Plan> {
    record Plan(String ledger, boolean isChild, List<String> seen) {
        Plan with(String user) {
            return new Plan(
                    ledger,
                    isChild,
                    Stream.concat(seen.stream(), Stream.of(user)).toList());
        }
    }

    record Approve() implements Request<Audit, Void> {}

    record WhoAmI() implements Request<Audit, String> {}

    Audit() {
        this(Set.of());
    }

    Audit(Set<String> revoked) {
        forgetAfter(Duration.ofDays(1));
        checkRequests((request, context) -> {
            if (context.get("user").filter(user -> !revoked.contains(user)).isEmpty()) {
                throw new RequestRejected("sign in first");
            }
        });
        on(WhoAmI.class, query -> reply(Ledger.user()));
        step("ask", plan -> ask(Ledger.class, plan.ledger(), new Ledger.Note("step")))
                .keep(Plan::with);
        step("pause", plan -> pause(Duration.ofHours(1)));
        waitFor("approval", Approve.class)
                .when(plan -> !plan.isChild())
                .keep((plan, signal) -> plan.with("approved by " + Ledger.user()));
        step("call", plan -> call(key -> CompletableFuture.completedFuture(Ledger.user())))
                .keep(Plan::with);
        step("blocking", plan -> callBlocking(key -> Ledger.user())).keep(Plan::with);
        step("child", plan -> child(Audit.class, new Plan(plan.ledger(), true, plan.seen())))
                .when(plan -> !plan.isChild())
                .keep((plan, child) -> new Plan(plan.ledger(), false, child.seen()));
    }
}
