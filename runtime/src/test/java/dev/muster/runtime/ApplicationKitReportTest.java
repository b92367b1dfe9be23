package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.ApplicationKitSettleTest.Relay;
import dev.muster.runtime.ApplicationKitTest.Tally;
import dev.muster.runtime.Bank.Account;
import dev.muster.runtime.Bank.Account.Deposit;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the trace and the failure reports of the kit show. */
@SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
@Tag("extended")
class ApplicationKitReportTest {
    public static final class Alarm extends DurableEntity<Alarm, Integer> {
        public record Arm() implements Request<Alarm, Void> {}

        public record Ring() implements Request<Alarm, Void> {}

        Alarm() {
            super(0);
            on(
                    Arm.class,
                    arm -> save(1).remind("ring", Duration.ofHours(1), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                throw new IllegalStateException("no bell");
            });
        }
    }

    public static final class Purchase extends Workflow<Purchase, String> {
        Purchase(Supplier<Exception> shippingFailure) {
            step("charge", plan -> call(key -> CompletableFuture.completedFuture("charged")))
                    .undo(plan -> call(key -> CompletableFuture.completedFuture("refunded")));
            step("ship", plan -> {
                if (plan.isEmpty()) {
                    throw new IllegalStateException("no address");
                }
                return call(key -> CompletableFuture.<String>failedFuture(shippingFailure.get()));
            });
        }
    }

    private static ApplicationKit purchase(String plan, Supplier<Exception> shippingFailure) {
        ApplicationKit app =
                ApplicationKit.of(Node.named("shop").entity(Purchase.class, () -> new Purchase(shippingFailure)), 1);
        app.entity(Purchase.class, "1").tell(Purchase.start(plan));
        return app;
    }

    @Test
    void a_handler_that_throws_on_a_tell_appears_in_the_trace() {
        try (ApplicationKit app = ApplicationKit.of(Node.named("relay").entity(Relay.class, Relay::new), 1)) {
            app.entity(Relay.class, "a").tell(new Relay.Poison());
            app.settle();

            assertThat(app.trace()).contains("Relay [a] fails with java.lang.IllegalStateException: poisoned");
        }
    }

    @Test
    void a_handler_that_throws_on_a_reminder_appears_in_the_trace() {
        try (ApplicationKit app = ApplicationKit.of(Node.named("alarm").entity(Alarm.class, Alarm::new), 1)) {
            app.entity(Alarm.class, "a").await(new Alarm.Arm());
            app.advance(Duration.ofHours(1).plusSeconds(1));

            assertThat(app.trace()).contains("Alarm [a] fails with java.lang.IllegalStateException: no bell");
        }
    }

    @Test
    void an_exploration_that_settles_before_any_fault_can_strike_fails() {
        assertThatThrownBy(() -> ApplicationKit.explore(20, Bank::node, app -> {
                    app.injectFaults();
                    app.entity(Account.class, "a").once("s").ask(new Deposit(1));
                    app.settle();
                }))
                .hasMessageContainingAll("none of its 20 seeds injected a fault", "call advance(...)");
    }

    @Test
    void an_exploration_of_a_release_that_was_not_declared_fails() {
        assertThatThrownBy(() -> ApplicationKit.explore(20, Bank::node, app -> {
                    app.injectFaults(InjectedFault.NEXT_RELEASE);
                    app.entity(Account.class, "a").await(new Deposit(1));
                }))
                .hasMessageContaining("NEXT_RELEASE needs nextRelease(...)");
    }

    @Test
    void a_long_trace_is_cut_only_in_a_failure_report() {
        try (ApplicationKit app = ApplicationKit.of(Bank.node(), 1)) {
            IntStream.range(0, 100)
                    .forEach(count -> app.entity(Account.class, "a").await(new Deposit(1)));
            app.invariant("never", () -> assertThat(app.seed()).isZero());

            assertThat(app.trace()).hasLineCount(300);
            assertThat(app.sequenceDiagram()).hasLineCount(303);
            assertThatThrownBy(app::settle).hasMessageContaining("270 steps omitted");
        }
    }

    @Test
    void waiting_for_a_distant_reminder_takes_few_steps() {
        Node.Builder node = Node.named("tallies").entity(Tally.class, () -> new Tally(1, new ArrayList<>()));
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            AtomicInteger steps = new AtomicInteger();
            app.invariant("counts steps", steps::incrementAndGet);
            app.entity(Tally.class, "t").await(new Tally.AddLater(Duration.ofDays(30)));

            app.advance(Duration.ofDays(31));

            assertThat(app.state(Tally.class, "t")).isEqualTo(1);
            assertThat(steps).hasValueLessThan(500);
        }
    }

    @Test
    void the_trace_shows_a_compensation_and_its_reason() {
        try (ApplicationKit app = purchase("home", () -> new RequestRejected("sold out"))) {
            app.settle();

            assertThat(app.trace())
                    .contains(
                            "calls a service at the step [charge], which returns charged",
                            "calls a service to compensate the step [charge], which returns refunded")
                    .containsPattern("is UNDOING at the step .charge. .reason for undoing: .*sold out");
        }
    }

    @Test
    void a_stuck_workflow_is_shown_as_stuck() {
        try (ApplicationKit app = purchase("", IOException::new)) {
            assertThatThrownBy(app::settle)
                    .hasMessageFindingMatch("is STUCK at the step .ship.*Last failure: .*no address");
            assertThat(app.trace()).contains("Purchase [1] is STUCK at the step [ship]");
        }
    }

    @Test
    void a_failure_whose_message_changes_is_reported_and_is_not_progress() {
        AtomicInteger attempts = new AtomicInteger();
        try (ApplicationKit app = purchase("home", () -> new IOException("outage " + attempts.incrementAndGet()))) {
            assertThatThrownBy(app::settle).hasMessageFindingMatch("keeps failing. Last failure: .*outage " + attempts);
            assertThat(attempts).hasValueLessThan(1000);
        }
    }

    @Test
    void the_report_of_a_run_without_faults_says_so() {
        assertThatThrownBy(() -> ApplicationKit.explore(
                        1, Bank::node, app -> assertThat(app.seed()).isZero()))
                .hasMessageContaining("The run has no faults.");
    }

    @Test
    void the_report_of_a_retry_without_a_key_is_the_one_in_the_manual() {
        assertThatThrownBy(() -> ApplicationKit.explore(100, Bank::node, app -> {
                    EntityRef<Account> account = app.entity(Account.class, "a");
                    app.injectFaults();
                    while (app.await(account.ask(new Deposit(100)).handle((balance, failure) -> failure != null))) {
                        app.advance(Duration.ofSeconds(1));
                    }
                    app.settle();
                    assertThat(ApplicationKitTest.balance(app, "a")).isEqualTo(100);
                }))
                .hasMessageContaining("""
The run below needs 1 of the seed's 2 faults.

      0.000 s  test -> Account [a]: Deposit[cents=100]
      0.003 s  Account [a] stores Changed[cents=100]
      0.003 s  FAULT at Account [a]: node 1 crashes after its write has committed
      3.444 s  node 1 restarts
      4.445 s  test -> Account [a]: Deposit[cents=100]
      4.452 s  Account [a] stores Changed[cents=100]
      4.453 s  test <- Account [a]: 200
      4.454 s  test -> Account [a]: GetBalance[]
      4.454 s  test <- Account [a]: 200
""");
    }
}
