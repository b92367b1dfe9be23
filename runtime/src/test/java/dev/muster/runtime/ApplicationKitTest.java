package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Bank.Account;
import dev.muster.runtime.Bank.Account.Deposit;
import dev.muster.runtime.Bank.Account.GetBalance;
import dev.muster.runtime.Bank.Plan;
import dev.muster.runtime.Bank.Transfer;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an application can do in the kit, and which faults it meets. */
@SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
@Tag("extended")
class ApplicationKitTest {
    static void transferUnderFaults(ApplicationKit app) {
        app.entity(Account.class, "a").await(new Deposit(1000));
        app.injectFaults();
        app.entity(Transfer.class, "1").once("start").ask(Transfer.start(new Plan("a", "b", 300)));
        app.advance(Duration.ofDays(1));
        app.settle();
    }

    static long balance(ApplicationKit app, String id) {
        return app.entity(Account.class, id).await(new GetBalance());
    }

    @Test
    void transfers_complete_and_conserve_money_under_faults() {
        List<Long> received = new ArrayList<>();

        ApplicationKit.explore(40, Bank::node, app -> {
            transferUnderFaults(app);
            assertThat(balance(app, "a") + balance(app, "b")).isEqualTo(1000);
            received.add(balance(app, "b"));
        });

        // The start itself may time out, so a few seeds move nothing.
        assertThat(received)
                .isSubsetOf(0L, 300L)
                .filteredOn(cents -> cents == 300)
                .hasSizeGreaterThan(35);
    }

    public static final class Payment extends Workflow<Payment, String> {
        Payment() {
            step("charge", account -> call(key -> CompletableFuture.completedFuture("receipt")));
            step("credit", account -> ask(Account.class, account, new Deposit(1)));
        }
    }

    @Test
    void each_kind_of_fault_occurs_when_it_is_the_only_one_requested() {
        Supplier<Node.Builder> node = () -> Bank.node().entity(Payment.class, Payment::new);
        for (InjectedFault kind : InjectedFault.values()) {
            Map<InjectedFault, Long> counts = ApplicationKit.explore(2, node, app -> {
                app.nextRelease(node.get());
                app.injectFaults(kind);
                for (int id = 0;
                        id < 1000 && app.run().cluster().faults().injected().isEmpty();
                        id++) {
                    app.entity(Payment.class, "p" + id).once("start").ask(Payment.start("a"));
                    app.advance(Duration.ofSeconds(1));
                }
                app.settle();
                assertThat(app.trace()).contains("FAULT at ");
            });

            assertThat(counts.keySet())
                    .filteredOn(other -> counts.get(other) > 0)
                    .containsExactly(kind);
        }
    }

    @Test
    void no_fault_occurs_unless_requested() {
        Map<InjectedFault, Long> counts = ApplicationKit.explore(5, Bank::node, app -> {
            app.entity(Account.class, "a").await(new Deposit(1000));
            app.entity(Transfer.class, "1").await(Transfer.start(new Plan("a", "b", 300)));
            app.settle();
            assertThat(balance(app, "b")).isEqualTo(300);
        });

        assertThat(counts.values()).containsOnly(0L);
    }

    @Test
    void an_invariant_sees_a_state_that_lasts_only_a_moment() {
        try (ApplicationKit app = ApplicationKit.of(Bank.node(), 7)) {
            app.entity(Account.class, "a").await(new Deposit(1000));
            app.invariant(
                    "nothing in transit",
                    () -> assertThat((Long) app.state(Account.class, "a") + (Long) app.state(Account.class, "b"))
                            .isEqualTo(1000));
            app.entity(Transfer.class, "1").tell(Transfer.start(new Plan("a", "b", 300)));

            assertThatThrownBy(app::settle)
                    .hasMessageContainingAll(
                            "Seed 7 failed",
                            "[nothing in transit] is violated",
                            "stores Changed[cents=-300]",
                            "sequenceDiagram");
        }
    }

    /** Deposits into an account in several ways. */
    public static final class Teller extends Entity<Teller> {
        public record PayOnce(String key) implements Request<Teller, Long> {}

        public record PayAndRefund() implements Request<Teller, Long> {}

        public record PayInBlockingCall() implements Request<Teller, Void> {}

        public record Forward() implements Request<Teller, Long> {}

        Teller() {
            on(Forward.class, forward -> reply(entity(Teller.class, "t").await(new PayAndRefund())));
            on(PayOnce.class, pay -> reply(account().once(pay.key()).await(new Deposit(5))));
            on(PayAndRefund.class, pay -> {
                account().await(new Deposit(5));
                return reply(account().await(new Deposit(-5)));
            });
            on(PayInBlockingCall.class, pay -> {
                EntityRef<Account> account = account();
                pipeBlocking(() -> new PayOnce("after " + account.await(new Deposit(1))));
                return done();
            });
        }

        private EntityRef<Account> account() {
            return entity(Account.class, "a");
        }
    }

    private static ApplicationKit withTeller() {
        return ApplicationKit.of(Bank.node().entity(Teller.class, Teller::new), 1);
    }

    @Test
    void a_key_between_entities_takes_effect_once_across_a_restart() {
        try (ApplicationKit app = withTeller()) {
            EntityRef<Teller> teller = app.entity(Teller.class, "t");
            teller.await(new Teller.PayOnce("first"));
            app.restart();

            assertThat(teller.await(new Teller.PayOnce("first"))).isEqualTo(5);
            assertThat(teller.await(new Teller.PayOnce("second"))).isEqualTo(10);
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_keyed_await_in_a_handler_needs_no_retry_on_a_real_node(@TempDir Path data) {
        try (Node node =
                Bank.node().entity(Teller.class, Teller::new).data(data).start()) {
            EntityRef<Teller> teller = node.entity(Teller.class, "t");
            teller.ask(new Teller.PayOnce("warm-up"), Duration.ofMinutes(1))
                    .toCompletableFuture()
                    .join();

            // A retry would start after three seconds.
            CompletionStage<Long> reply = teller.ask(new Teller.PayOnce("timed"), Duration.ofMillis(2900));

            assertThat(reply.toCompletableFuture().join()).isEqualTo(10);
        }
    }

    @Test
    @Tag("slow")
    void money_is_conserved_for_a_thousand_seeds() {
        Map<InjectedFault, Long> counts = ApplicationKit.explore(1000, Bank::node, app -> {
            transferUnderFaults(app);
            assertThat(balance(app, "a") + balance(app, "b")).isEqualTo(1000);
        });

        assertThat(counts.keySet())
                .filteredOn(kind -> counts.get(kind) == 0)
                .containsExactly(InjectedFault.LOST_CALL_RESULT, InjectedFault.NEXT_RELEASE);
    }

    @Test
    void a_blocking_call_can_await_an_entity() {
        try (ApplicationKit app = withTeller()) {
            app.entity(Teller.class, "t").await(new Teller.PayInBlockingCall());
            app.settle();

            assertThat(balance(app, "a")).isEqualTo(6);
        }
    }

    @Test
    void invariants_are_checked_while_a_handler_awaits() {
        try (ApplicationKit app = withTeller()) {
            app.invariant(
                    "empty", () -> assertThat(app.state(Account.class, "a")).isEqualTo(0L));

            assertThatThrownBy(() -> app.entity(Teller.class, "t").await(new Teller.PayAndRefund()))
                    .hasMessageContaining("[empty] is violated");
        }
    }

    @Test
    void a_timeout_that_nested_waits_cause_is_explained_in_the_report() {
        assertThatThrownBy(() ->
                        ApplicationKit.explore(20, () -> Bank.node().entity(Teller.class, Teller::new), app -> {
                            app.entity(Teller.class, "t").tell(new Teller.PayAndRefund());
                            app.entity(Teller.class, "u").await(new Teller.Forward());
                        }))
                .hasMessageContainingAll("AskTimeout", "may be caused by the kit");
    }

    @Test
    void too_many_waiting_handlers_are_reported_instead_of_overflowing_the_stack() {
        try (ApplicationKit app = withTeller()) {
            IntStream.range(0, 1000)
                    .forEach(id -> app.entity(Teller.class, "t" + id).tell(new Teller.PayAndRefund()));

            assertThatThrownBy(app::settle).hasMessageContaining("wait for a reply at the same time");
        }
    }

    public static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Added> {
        public record Add() implements Request<Tally, Integer> {}

        public record AddLater(Duration delay) implements Request<Tally, Void> {}

        public record Erase() implements Request<Tally, Void> {}

        public record Added(int amount) {}

        private final List<String> log;

        Tally(int amount, List<String> log) {
            super(0);
            this.log = log;
            on(Add.class, add -> persist(new Added(amount)).thenReply(total -> total));
            on(
                    AddLater.class,
                    add -> persist(new Added(0))
                            .remind("later", add.delay(), new Add())
                            .thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected void onActivate() {
            log.add("activated with " + state());
        }

        @Override
        protected Integer apply(Integer total, Added event) {
            log.add("applied");
            return total + event.amount();
        }
    }

    private final List<String> log = new ArrayList<>();

    private Node.Builder tallies(int amount, EntitySettings settings) {
        return Node.named("tallies").entity(Tally.class, () -> new Tally(amount, log), settings);
    }

    private Node.Builder tallies(int amount) {
        return tallies(amount, EntitySettings.defaults());
    }

    @Test
    void an_erased_entity_starts_afresh_after_a_restart() {
        try (ApplicationKit app = ApplicationKit.of(tallies(1), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            tally.await(new Tally.Add());
            tally.await(new Tally.Erase());
            app.settle();
            app.restart();

            assertThat(app.events(Tally.class, "t")).isEmpty();
            assertThat(tally.await(new Tally.Add())).isEqualTo(1);
        }
    }

    @Test
    void recovery_starts_from_a_snapshot() {
        try (ApplicationKit app =
                ApplicationKit.of(tallies(1, EntitySettings.defaults().withSnapshotEvery(5)), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            IntStream.range(0, 12).forEach(count -> tally.await(new Tally.Add()));
            app.settle();
            log.clear();
            app.restart();

            assertThat(tally.await(new Tally.Add())).isEqualTo(13);
            assertThat(log).containsExactly("applied", "applied", "activated with 12", "applied");
        }
    }

    @Test
    void a_reminder_fires_once_at_its_time_despite_faults() {
        ApplicationKit.explore(10, () -> tallies(1), app -> {
            app.entity(Tally.class, "t").await(new Tally.AddLater(Duration.ofDays(7)));
            app.restart();
            app.injectFaults();

            app.advance(Duration.ofDays(7).minusSeconds(1));
            assertThat(app.state(Tally.class, "t")).isEqualTo(0);
            app.advance(Duration.ofSeconds(2));
            app.settle();
            assertThat(app.state(Tally.class, "t")).isEqualTo(1);
        });
    }

    @Test
    void a_remembered_entity_is_activated_after_a_restart_without_a_request() {
        try (ApplicationKit app =
                ApplicationKit.of(tallies(1, EntitySettings.defaults().withRemember(Remember.ENTITIES)), 1)) {
            app.entity(Tally.class, "t").await(new Tally.Add());
            app.settle();

            app.restart();
            app.advance(Duration.ofMinutes(1));

            assertThat(log).contains("activated with 1");
        }
    }

    @Test
    void another_release_continues_with_the_stored_data_and_earlier_references() {
        try (ApplicationKit app = ApplicationKit.of(tallies(1), 1)) {
            EntityRef<Tally> tally = app.entity(Tally.class, "t");
            tally.await(new Tally.Add());

            app.switchTo(tallies(10));

            assertThat(tally.await(new Tally.Add())).isEqualTo(11);
        }
    }

    @Test
    void the_next_release_takes_over_in_the_middle_of_a_run() {
        try (ApplicationKit app = ApplicationKit.of(tallies(1), 1)) {
            app.nextRelease(tallies(10));
            app.injectFaults(InjectedFault.NEXT_RELEASE);

            for (int key = 0; key < 2000 && !app.events(Tally.class, "t").contains(new Tally.Added(10)); key++) {
                app.await(app.entity(Tally.class, "t").once("add " + key).ask(new Tally.Add()));
            }

            assertThat(app.events(Tally.class, "t"))
                    .startsWith(new Tally.Added(1))
                    .endsWith(new Tally.Added(10));
        }
    }
}
