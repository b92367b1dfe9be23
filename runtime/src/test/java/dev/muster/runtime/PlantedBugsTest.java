package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.runtime.Bank.Account;
import dev.muster.runtime.Bank.Account.Deposit;
import dev.muster.runtime.Bank.Plan;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three common application bugs. Each passes without faults, is found with them, and passes once it is corrected. */
@SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
@Tag("extended")
class PlantedBugsTest {
    private static final int SEEDS_TO_FIND = 200;
    private static final int SEEDS_TO_PASS = 30;

    public static final class Invoice extends DurableEntity<Invoice, Boolean> {
        public record Pay() implements Request<Invoice, Void> {}

        Invoice(boolean isCorrect) {
            super(false);
            on(Pay.class, pay -> {
                EntityRef<Account> seller = entity(Account.class, "seller");
                if (isCorrect) {
                    return save(true).thenSend(seller, new Deposit(100)).thenDone();
                }
                seller.tell(new Deposit(100));
                return save(true).thenDone();
            });
        }
    }

    private static void payInvoice(int seeds, boolean isCorrect) {
        ApplicationKit.explore(seeds, () -> Bank.node().entity(Invoice.class, () -> new Invoice(isCorrect)), app -> {
            app.injectFaults();
            app.entity(Invoice.class, "1").once("pay").ask(new Invoice.Pay());
            app.advance(Duration.ofMinutes(5));
            app.settle();

            boolean isPaid = (Boolean) app.state(Invoice.class, "1");
            assertThat(ApplicationKitTest.balance(app, "seller")).isEqualTo(isPaid ? 100 : 0);
        });
    }

    private static void depositWithRetries(int seeds, boolean isCorrect) {
        ApplicationKit.explore(seeds, Bank::node, app -> {
            EntityRef<Account> account = app.entity(Account.class, "a");
            app.injectFaults();
            Supplier<CompletionStage<Long>> attempt =
                    () -> isCorrect ? account.once("deposit").ask(new Deposit(100)) : account.ask(new Deposit(100));
            while (app.await(attempt.get().handle((balance, failure) -> failure != null))) {
                app.advance(Duration.ofSeconds(1));
            }
            app.settle();

            assertThat(ApplicationKitTest.balance(app, "a")).isEqualTo(100);
        });
    }

    /** A transfer with a deadline that is missed only when something fails. */
    public static final class TimedTransfer extends Workflow<TimedTransfer, Plan> {
        TimedTransfer(boolean isCorrect) {
            var withdraw =
                    step("withdraw", plan -> ask(Account.class, plan.from(), new Account.Withdraw(plan.cents())));
            if (isCorrect) {
                withdraw.undo(plan -> ask(Account.class, plan.from(), new Deposit(plan.cents())));
            }
            step("screen", plan -> call(key -> CompletableFuture.completedFuture("clear")))
                    .within(Duration.ofMillis(500));
            step("deposit", plan -> ask(Account.class, plan.to(), new Deposit(plan.cents())));
        }
    }

    private static void transfer(int seeds, boolean isCorrect) {
        ApplicationKit.explore(
                seeds, () -> Bank.node().entity(TimedTransfer.class, () -> new TimedTransfer(isCorrect)), app -> {
                    app.entity(Account.class, "a").await(new Deposit(1000));
                    app.injectFaults();
                    app.entity(TimedTransfer.class, "1")
                            .once("start")
                            .ask(TimedTransfer.start(new Plan("a", "b", 300)));
                    app.advance(Duration.ofMinutes(5));
                    app.settle();

                    assertThat(ApplicationKitTest.balance(app, "a") + ApplicationKitTest.balance(app, "b"))
                            .isEqualTo(1000);
                });
    }

    private static void assertFoundWithOneFault(Runnable exploration, String... details) {
        Throwable report = catchThrowable(exploration::run);

        assertThat(report)
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("Seed ")
                .hasMessageContainingAll("The run below needs 1 of", "FAULT at ", "sequenceDiagram")
                .hasMessageContainingAll(details);
    }

    @Test
    void finds_a_tell_that_should_be_an_outbox_message() {
        assertFoundWithOneFault(() -> payInvoice(SEEDS_TO_FIND, false), "expected: 100L", "but was: 0L");
    }

    @Test
    void finds_a_retry_without_a_key() {
        assertFoundWithOneFault(() -> depositWithRetries(SEEDS_TO_FIND, false), "but was: 200L");
    }

    @Test
    void finds_a_missing_compensation() {
        assertFoundWithOneFault(() -> transfer(SEEDS_TO_FIND, false), "but was: 700L", "is UNDONE");
    }

    @Test
    void the_corrected_versions_pass() {
        payInvoice(SEEDS_TO_PASS, true);
        depositWithRetries(SEEDS_TO_PASS, true);
        transfer(SEEDS_TO_PASS, true);
    }
}
