package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.testkit.simulation.HandOffs;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the asks that write nothing in a group whose commit fails. */
@SuppressWarnings("FutureReturnValueIgnored") // The stored events show the outcome.
@Tag("extended")
class FailedGroupTest {
    /** The balance, and the number of events, before each group. */
    private static final int BEFORE_GROUP = 2;

    private final AtomicInteger outsideCalls = new AtomicInteger();
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(
                            Account.class,
                            () -> new Account(outsideCalls),
                            EntitySettings.defaults().withGroupCommit()),
            1);
    private final EntityRef<Account> account = app.entity(Account.class, "a");

    static final class Account extends EventSourcedEntity<Account, Integer, Account.Changed> {
        record Changed(int by) {}

        record Change(int by) implements Request<Account, Void> {}

        /** Needs an entry in the wake-up schedule, which is stored before the entity's write starts. */
        record ChangeAndRemind(int by) implements Request<Account, Void> {}

        record CallOutside() implements Request<Account, Void> {}

        record Get() implements Request<Account, Integer> {}

        Account(AtomicInteger outsideCalls) {
            super(0);
            on(Get.class, get -> reply(state()));
            on(
                    Change.class,
                    change -> state() + change.by() < 0
                            ? reject("insufficient funds")
                            : persist(new Changed(change.by())).thenDone());
            on(
                    ChangeAndRemind.class,
                    change -> persist(new Changed(change.by()))
                            .remind("check", Duration.ofDays(1), new Get())
                            .thenDone());
            on(CallOutside.class, call -> {
                pipe(CompletableFuture.completedFuture(outsideCalls.incrementAndGet()), result -> new Get());
                return done();
            });
        }

        @Override
        protected Integer apply(Integer balance, Changed changed) {
            return balance + changed.by();
        }
    }

    /** Leaves a write in progress, so that the requests of the test queue up and form one group. */
    @BeforeEach
    void startSlowWrite() {
        account.await(new Account.Change(1));
        app.cluster().store().setSlowdown(Duration.ofMillis(200));
        account.ask(new Account.Change(1));
        app.advance(Duration.ofMillis(50));
        assertThat(events()).hasSize(BEFORE_GROUP);
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void a_rejected_ask_is_refused_if_its_stored_group_fails_during_a_hand_off() {
        failNextAppend(true);

        account.ask(new Account.Change(1));
        CompletionStage<Void> withdrawal = account.ask(new Account.Change(-5));
        account.ask(new Account.Change(10));
        CompletionStage<Integer> balance = account.ask(new Account.Get());
        app.advance(Duration.ofSeconds(20));

        assertThat(events()).contains(new Account.Changed(10)).doesNotContain(new Account.Changed(-5));
        assertThat(failureOf(withdrawal)).isInstanceOf(EntityFailed.class);
        assertThat(app.await(balance)).as("was handed back").isEqualTo(BEFORE_GROUP + 11);
    }

    @Test
    void a_read_behind_writes_that_never_started_is_answered_after_the_restart() {
        failNextAppend(false);

        CompletionStage<Void> write = account.ask(new Account.ChangeAndRemind(1));
        account.ask(new Account.Change(10));
        CompletionStage<Integer> balance = account.ask(new Account.Get());
        app.advance(Duration.ofSeconds(20));

        assertThat(failureOf(write)).isInstanceOf(WriteFailed.class);
        assertThat(events()).hasSize(BEFORE_GROUP);
        assertThat(app.await(balance)).isEqualTo(BEFORE_GROUP);
    }

    @Test
    void a_read_behind_tells_that_never_started_moves_with_them() {
        failNextAppend(true);

        account.tell(new Account.ChangeAndRemind(1));
        account.tell(new Account.Change(10));
        CompletionStage<Integer> balance = account.ask(new Account.Get());
        app.advance(Duration.ofSeconds(20));

        assertThat(events()).hasSize(BEFORE_GROUP + 2);
        assertThat(app.await(balance)).isEqualTo(BEFORE_GROUP + 11);
    }

    @Test
    void the_asks_between_writes_fail_in_their_order() {
        List<String> failed = new ArrayList<>();
        failNextAppend(false);

        account.ask(new Account.Change(1));
        recordFailure(account.ask(new Account.Get()), "first", failed);
        recordFailure(account.ask(new Account.Get()), "second", failed);
        account.ask(new Account.Change(10));
        app.advance(Duration.ofSeconds(20));

        assertThat(failed).containsExactly("first", "second");
    }

    @Test
    void the_asks_behind_writes_fail_in_their_order() {
        List<String> failed = new ArrayList<>();
        failNextAppend(false);

        account.ask(new Account.Change(1));
        account.ask(new Account.Change(10));
        recordFailure(account.ask(new Account.Get()), "first", failed);
        recordFailure(account.ask(new Account.Get()), "second", failed);
        app.advance(Duration.ofSeconds(20));

        assertThat(failed).containsExactly("first", "second");
    }

    @Test
    void a_once_request_that_the_handler_has_rejected_stays_rejected() {
        failNextAppend(false);

        account.ask(new Account.Change(1));
        CompletionStage<Void> withdrawal = account.once("withdrawal").ask(new Account.Change(-5));
        account.ask(new Account.Change(10));
        app.advance(Duration.ofSeconds(20));

        assertThat(events()).contains(new Account.Changed(10)).doesNotContain(new Account.Changed(-5));
        assertThat(failureOf(withdrawal)).isInstanceOf(RequestRejected.class);
    }

    @Test
    void an_ask_that_has_started_outside_work_is_not_told_that_nothing_was_done() {
        failNextAppend(false);

        account.ask(new Account.Change(1));
        CompletionStage<Void> call = account.ask(new Account.CallOutside());
        account.ask(new Account.Change(10));
        app.advance(Duration.ofSeconds(20));

        assertThat(outsideCalls).hasValue(1);
        assertThat(failureOf(call)).isInstanceOf(EntityFailed.class).hasMessageNotContaining("nothing was done");
    }

    @Test
    void a_read_is_told_that_its_handler_has_run() {
        failNextAppend(false);

        account.ask(new Account.Change(1));
        CompletionStage<Integer> balance = account.ask(new Account.Get());
        account.ask(new Account.Change(10));
        app.advance(Duration.ofSeconds(20));

        assertThat(failureOf(balance))
                .isInstanceOf(EntityFailed.class)
                .hasMessageContaining("its handler has run")
                .hasMessageNotContaining("nothing was done");
    }

    /**
     * Lets the next append commit, and fails its response. It is that of the wake-up schedule if the group adds a
     * reminder, and otherwise that of the group. A hand-off has begun to hand requests back by the time of the response.
     */
    private void failNextAppend(boolean duringHandOff) {
        SimulatedStore store = app.cluster().store();
        AtomicBoolean isArmed = new AtomicBoolean(true);
        store.setAppendListener((entries, response) -> {
            if (!isArmed.getAndSet(false)) {
                return;
            }
            store.setSlowdown(Duration.ofMillis(1500));
            app.cluster().submitAfter(Duration.ofMillis(1490), () -> store.setDown(true));
            response.whenComplete((result, failure) -> {
                store.setDown(false);
                store.setSlowdown(Duration.ZERO);
            });
            if (duringHandOff) {
                HandOffs.start(app.cluster(), "Account", "a");
            }
        });
    }

    private List<Object> events() {
        return app.events(Account.class, "a");
    }

    private static void recordFailure(CompletionStage<?> reply, String name, List<String> failed) {
        reply.whenComplete((result, failure) -> {
            if (failure != null) {
                failed.add(name);
            }
        });
    }

    private Throwable failureOf(CompletionStage<?> reply) {
        try {
            app.await(reply);
        } catch (CompletionException failed) {
            return failed.getCause();
        }
        throw new AssertionError("the request has succeeded");
    }
}
