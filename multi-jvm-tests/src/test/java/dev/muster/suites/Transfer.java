package dev.muster.suites;

import dev.muster.sharding.Workflow;

/** A saga that withdraws money from one account and deposits it in another. */
final class Transfer extends Workflow<Transfer, Transfer.Plan> {
    record Plan(int id, String from, String to, long cents) {}

    Transfer() {
        step("withdraw", plan -> ask(Account.class, plan.from(), new Account.Book(plan.id(), -plan.cents())))
                .undo(plan -> ask(Account.class, plan.from(), new Account.Book(plan.id(), plan.cents())));
        step("deposit", plan -> ask(Account.class, plan.to(), new Account.Book(plan.id(), plan.cents())));
    }
}
