package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.testkit.simulation.HandOffs;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a group commit that fails while its shard is handing its requests back. */
@SuppressWarnings("FutureReturnValueIgnored") // The stored events show the outcome.
@Tag("extended")
class GroupHandOffTest {
    static final class Account extends EventSourcedEntity<Account, Integer, Account.Changed> {
        record Changed(int by) {}

        record Change(int by) implements Request<Account, Void> {}

        record Get() implements Request<Account, Integer> {}

        Account() {
            super(0);
            on(Get.class, get -> reply(state()));
            on(
                    Change.class,
                    change -> state() + change.by() < 0
                            ? reject("insufficient funds")
                            : persist(new Changed(change.by())).thenDone());
        }

        @Override
        protected Integer apply(Integer balance, Changed changed) {
            return balance + changed.by();
        }
    }

    @Test
    void a_rejected_ask_does_not_run_again_after_the_later_writes_of_its_group() {
        int failedGroups = 0;
        for (int seed = 1; seed <= 100; seed++) {
            try (ClusterKit app = ClusterKit.of(
                    ClusterKit.application()
                            .entity(
                                    Account.class,
                                    Account::new,
                                    EntitySettings.defaults().withGroupCommit()),
                    seed)) {
                EntityRef<Account> account = app.entity(Account.class, "a");
                account.await(new Account.Get());
                app.cluster().store().setSlowdown(Duration.ofMillis(1500));
                account.ask(new Account.Change(1));
                app.advance(Duration.ofSeconds(1));
                account.ask(new Account.Change(1));
                CompletableFuture<Void> withdrawal =
                        account.ask(new Account.Change(-5)).toCompletableFuture();
                account.ask(new Account.Change(10));
                while (app.events(Account.class, "a").isEmpty()) {
                    app.advance(Duration.ofMillis(5));
                }
                app.advance(Duration.ofMillis(100));

                app.injectFaults(InjectedFault.UNKNOWN_WRITE_OUTCOME);
                HandOffs.start(app.cluster(), "Account", "a");
                app.advance(Duration.ofSeconds(20));

                failedGroups += app.cluster().faults().injected().size();
                assertThat(app.events(Account.class, "a")).as("seed %d", seed).doesNotContain(new Account.Changed(-5));
                assertThat(withdrawal).isCompletedExceptionally();
            }
        }
        assertThat(failedGroups).isPositive();
    }
}
