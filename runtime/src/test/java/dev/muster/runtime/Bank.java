package dev.muster.runtime;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;

/** The example application of the kit's tests: accounts, and a workflow that moves money between them. */
final class Bank {
    private Bank() {}

    static Node.Builder node() {
        return Node.named("bank").entity(Account.class, Account::new).entity(Transfer.class, Transfer::new);
    }

    public static final class Account extends EventSourcedEntity<Account, Long, Account.Changed> {
        public record Deposit(long cents) implements Request<Account, Long> {}

        public record Withdraw(long cents) implements Request<Account, Long> {}

        public record GetBalance() implements Request<Account, Long> {}

        public record Changed(long cents) {}

        Account() {
            super(0L);
            on(
                    Deposit.class,
                    deposit -> id().equals("closed")
                            ? reject("the account is closed")
                            : persist(new Changed(deposit.cents())).thenReply(balance -> balance));
            on(
                    Withdraw.class,
                    withdraw -> withdraw.cents() > state()
                            ? reject("insufficient funds")
                            : persist(new Changed(-withdraw.cents())).thenReply(balance -> balance));
            on(GetBalance.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long balance, Changed event) {
            return balance + event.cents();
        }
    }

    public record Plan(String from, String to, long cents) {}

    public static final class Transfer extends Workflow<Transfer, Plan> {
        Transfer() {
            step("withdraw", plan -> ask(Account.class, plan.from(), new Account.Withdraw(plan.cents())))
                    .undo(plan -> ask(Account.class, plan.from(), new Account.Deposit(plan.cents())));
            step("deposit", plan -> ask(Account.class, plan.to(), new Account.Deposit(plan.cents())));
        }
    }
}
