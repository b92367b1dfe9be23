package dev.muster.sharding;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A workflow that pays, waits for an approval, orders from an external shop, and can then be undone for two weeks. */
final class Purchase extends Workflow<Purchase, Purchase.Plan> {
    record Plan(String buyer, long cents, String approvedBy, String receipt) {}

    record Approve(String by) implements Request<Purchase, Void> {}

    record Receipt() implements Request<Purchase, String> {}

    /** The fake external shop, and the switches that simulate other releases. */
    static final class World {
        /** The steps that this release does not have. */
        final Set<String> removed = new HashSet<>();
        /** The calls to the shop, each as its operation and idempotency key. */
        final List<String> calls = new ArrayList<>();
        /** One future per call, which the test completes. */
        final List<CompletableFuture<String>> answers = new ArrayList<>();

        boolean isBroken;

        CompletionStage<String> call(String what, String key) {
            calls.add(what + " " + key);
            CompletableFuture<String> answer = new CompletableFuture<>();
            answers.add(answer);
            return answer;
        }

        CompletableFuture<String> last() {
            return answers.get(answers.size() - 1);
        }

        String keyOf(int call) {
            return calls.get(call).substring(calls.get(call).indexOf(' ') + 1);
        }
    }

    Purchase(World world) {
        if (!world.removed.contains("pay")) {
            step("pay", plan -> ask(Purse.class, plan.buyer(), new Purse.Withdraw(plan.cents())))
                    .undo(plan -> ask(Purse.class, plan.buyer(), new Purse.Deposit(plan.cents())));
        }
        if (!world.removed.contains("approval")) {
            waitFor("approval", Approve.class)
                    .keep((plan, approve) -> new Plan(plan.buyer(), plan.cents(), approve.by(), plan.receipt()))
                    .within(Duration.ofDays(7));
        }
        step("order", plan -> plan.cents() == 0 ? this.<String>nothing() : call(key -> world.call("order", key)))
                .keep((plan, receipt) -> new Plan(plan.buyer(), plan.cents(), plan.approvedBy(), receipt))
                .retry(3, Duration.ofMinutes(2))
                .undo(plan -> call(key -> world.call("cancel", key)));
        if (!world.removed.contains("second thoughts")) {
            step("second thoughts", plan -> pause(Duration.ofDays(14)));
        }
        step("close", plan -> {
            if (world.isBroken) {
                throw new IllegalStateException("a bug");
            }
            return plan.approvedBy().equals("nobody") ? refuse("not approved") : nothing();
        });
        on(Receipt.class, asked -> reply(plan().receipt()));
        forgetAfter(Duration.ofDays(30));
    }
}
