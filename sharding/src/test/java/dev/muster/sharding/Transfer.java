package dev.muster.sharding;

/** A workflow that moves money from one purse to another. */
public final class Transfer extends Workflow<Transfer, Transfer.Plan> {
    public record Plan(String from, String to, long cents) {}

    public Transfer() {
        step("withdraw", plan -> ask(Purse.class, plan.from(), new Purse.Withdraw(plan.cents())))
                .undo(plan -> ask(Purse.class, plan.from(), new Purse.Deposit(plan.cents())));
        step("deposit", plan -> ask(Purse.class, plan.to(), new Purse.Deposit(plan.cents())));
    }
}
