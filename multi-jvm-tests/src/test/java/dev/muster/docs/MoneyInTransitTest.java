package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads the total of all accounts as the workflow guide does, while its {@code Transfer} moves money between them. */
@Tag("extended")
class MoneyInTransitTest {
    private static final int SEEDS = 10;
    private static final int TRANSFERS = 10;
    private static final List<String> FUNDED = List.of("ann", "bob", "eve");
    private static final List<String> RECEIVERS = List.of("ann", "bob", "eve", "new", "closed");
    private static final long OPENING_BALANCE = 500;
    private static final long TOTAL = OPENING_BALANCE * FUNDED.size();

    record Funds(long balance, long sent) {
        Funds transfer(long cents) {
            return new Funds(balance - cents, sent + cents);
        }

        long total() {
            return balance + sent;
        }
    }

    record PayIn(long cents) implements Request<Account, Void> {}

    record Withdraw(long cents) implements Request<Account, Void> {}

    record Deposit(long cents) implements Request<Account, Void> {}

    record GetFunds() implements Request<Account, Funds> {}

    static final class Account extends DurableEntity<Account, Funds> {
        Account() {
            super(new Funds(0, 0));
            on(PayIn.class, payIn -> {
                Funds funds = new Funds(state().balance() + payIn.cents(), state().sent());
                return save(funds).thenDone();
            });
            on(Withdraw.class, withdraw -> {
                if (withdraw.cents() > state().balance()) {
                    return reject("insufficient funds");
                }
                return save(state().transfer(withdraw.cents())).thenDone();
            });
            on(Deposit.class, deposit -> {
                if (id().equals("closed")) {
                    return reject("the account is closed");
                }
                return save(state().transfer(-deposit.cents())).thenDone();
            });
            onQuery(GetFunds.class, get -> reply(state()));
        }
    }

    static final class Transfer extends Workflow<Transfer, Transfer.Plan> {
        record Plan(String from, String to, long cents) {}

        Transfer() {
            step("withdraw", plan -> ask(Account.class, plan.from(), new Withdraw(plan.cents())))
                    .undo(plan -> ask(Account.class, plan.from(), new Deposit(plan.cents())));
            step("deposit", plan -> ask(Account.class, plan.to(), new Deposit(plan.cents())));
        }
    }

    @Test
    void the_sum_of_totals_is_exact_during_transfers_and_faults() {
        List<Long> sums = readDuringTransfers(MoneyInTransitTest::sumOfTotals);

        assertThat(sums).hasSizeGreaterThan(SEEDS).containsOnly(TOTAL);
    }

    @Test
    void the_sum_of_balances_is_sometimes_wrong() {
        List<Long> sums = readDuringTransfers(MoneyInTransitTest::sumOfBalances);

        assertThat(sums).anyMatch(sum -> sum != TOTAL);
    }

    private static long sumOfTotals(ApplicationKit node) {
        long total = 0;
        for (String id : node.ids(Account.class)) {
            total += node.entity(Account.class, id).await(new GetFunds()).total();
        }
        return total;
    }

    private static long sumOfBalances(ApplicationKit app) {
        return app.ids(Account.class).stream()
                .mapToLong(id ->
                        app.entity(Account.class, id).await(new GetFunds()).balance())
                .sum();
    }

    /** Returns the result of each read that has succeeded. Every read overlaps with the transfers before it. */
    private static List<Long> readDuringTransfers(Function<ApplicationKit, Long> read) {
        List<Long> sums = new ArrayList<>();
        ApplicationKit.explore(SEEDS, MoneyInTransitTest::bank, app -> {
            FUNDED.forEach(id -> app.entity(Account.class, id).await(new PayIn(OPENING_BALANCE)));
            app.injectFaults();
            for (int i = 0; i < TRANSFERS; i++) {
                startTransfer(app, "transfer-" + i);
                app.advance(Duration.ofMillis(app.random().nextInt(30)));
                try {
                    sums.add(read.apply(app));
                } catch (EntityException fault) {
                    // A read that a fault interrupts returns no sum.
                }
            }
            app.settle();

            assertThat(sumOfBalances(app)).isEqualTo(TOTAL);
        });
        return sums;
    }

    private static void startTransfer(ApplicationKit app, String id) {
        Transfer.Plan plan = new Transfer.Plan(
                FUNDED.get(app.random().nextInt(FUNDED.size())),
                RECEIVERS.get(app.random().nextInt(RECEIVERS.size())),
                app.random().nextLong(1, OPENING_BALANCE));
        EntityRef<Transfer> transfer = app.entity(Transfer.class, id);
        var unused = transfer.once("start").ask(Transfer.start(plan));
    }

    private static Node.Builder bank() {
        return Node.named("bank").entity(Account.class, Account::new).entity(Transfer.class, Transfer::new);
    }
}
