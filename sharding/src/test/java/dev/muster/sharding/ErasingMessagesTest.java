package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers outbox messages whose receiver is erased before their sender has stored the reply. */
@Tag("extended")
class ErasingMessagesTest {
    static final class Account extends DurableEntity<Account, Integer> {
        record Open() implements Request<Account, Void> {}

        record Close() implements Request<Account, Integer> {}

        record Drop() implements Request<Account, Void> {}

        record Charge() implements Request<Account, Void> {}

        record Cancel() implements Request<Account, Void> {}

        record CancelLater() implements Request<Account, Void> {}

        record AwaitClose() implements Request<Account, Integer> {}

        record AwaitChange() implements Request<Account, Integer> {}

        private final Waiting<Integer> closing = new Waiting<>();
        private Waiting<Integer> nextChange = new Waiting<>();

        Account(List<Integer> erased) {
            super(0);
            on(AwaitClose.class, await -> replyLater(closing));
            on(AwaitChange.class, await -> replyLater(nextChange));
            on(Open.class, open -> save(7).thenDone());
            on(Close.class, close -> forget().thenRun(erased::add).thenReply(balance -> balance));
            on(Drop.class, drop -> {
                closing.replyAll(state());
                nextChange.replyAll(state());
                nextChange = new Waiting<>();
                return forget().thenRun(erased::add).thenDone();
            });
            on(
                    CancelLater.class,
                    cancel -> save(state()).thenSend(self(), new Cancel()).thenDone());
            on(Cancel.class, cancel -> forget().thenRun(balance -> {}).thenDone());
            on(Charge.class, charge -> {
                pipe(new CompletableFuture<Boolean>(), paid -> new Open());
                return replyLater(new Waiting<Void>());
            });
        }
    }

    /** Its response handlers fail for as long as {@code isBroken} holds, so that it stores no reply. */
    static final class Bank extends DurableEntity<Bank, String> {
        record Send(String what) implements Request<Bank, Void> {}

        record Get() implements Request<Bank, String> {}

        Bank(BooleanSupplier isBroken) {
            super("");

            on(Get.class, get -> reply(state()));
            on(Send.class, send -> {
                EntityRef<Account> account = entity(Account.class, "a");
                Request<Account, ?> message = switch (send.what()) {
                    case "close" -> new Account.Close();
                    case "drop" -> new Account.Drop();
                    default -> new Account.Charge();
                };
                return save(state()).thenSend(account, message).thenDone();
            });
            onReply(Account.Close.class, (close, balance) -> note(isBroken, "closed with " + balance));
            onReply(Account.Drop.class, (drop, none) -> note(isBroken, "dropped"));
            onRejected(Account.Close.class, (close, reason) -> note(isBroken, reason));
            onRejected(Account.Charge.class, (charge, reason) -> note(isBroken, reason));
        }

        private Effect<Void> note(BooleanSupplier isBroken, String text) {
            if (isBroken.getAsBoolean()) {
                throw new IllegalStateException("broken");
            }
            return save(state() + text).thenDone();
        }
    }

    static final class Purchase extends Workflow<Purchase, Purchase.Plan> {
        record Plan() {}

        Purchase() {
            step("charge", plan -> ask(Account.class, "a", new Account.Charge()));
        }
    }

    static final class Basket extends Workflow<Basket, Purchase.Plan> {
        Basket() {
            parallel("both", branch("charge", plan -> ask(Account.class, "a", new Account.Charge())));
        }
    }

    private final List<Integer> erased = new ArrayList<>();
    private boolean isBroken;
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Account.class, () -> new Account(erased))
                    .entity(Bank.class, () -> new Bank(() -> isBroken))
                    .entity(Purchase.class, Purchase::new)
                    .entity(Basket.class, Basket::new),
            1);
    private final EntityRef<Account> account = app.entity(Account.class, "a");
    private final EntityRef<Bank> bank = app.entity(Bank.class, "b");

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void the_sender_gets_the_reply_of_the_erasure() {
        account.await(new Account.Open());

        bank.await(new Bank.Send("close"));
        app.settle();

        assertThat(bank.await(new Bank.Get())).isEqualTo("closed with 7");
        assertThat(erased).containsExactly(7);
    }

    @ParameterizedTest
    @CsvSource({"close, closed with 7", "drop, dropped"})
    void a_message_whose_reply_is_lost_does_not_erase_the_next_entity(String message, String response) {
        account.await(new Account.Open());
        isBroken = true;
        bank.await(new Bank.Send(message));
        app.advance(Duration.ofSeconds(1));
        account.await(new Account.Open());

        app.restart();
        isBroken = false;
        app.settle();

        assertThat(erased).containsExactly(7);
        assertThat(bank.await(new Bank.Get())).containsOnlyOnce(response);
    }

    @Test
    void a_message_whose_call_is_cut_off_is_rejected() {
        bank.await(new Bank.Send("charge"));
        app.advance(Duration.ofSeconds(1));

        account.await(new Account.Cancel());
        app.settle();

        assertThat(bank.await(new Bank.Get())).contains("its deferred reply was lost");
    }

    @Test
    void a_workflow_whose_step_is_cut_off_waits_for_an_operator() {
        EntityRef<Purchase> purchase = app.entity(Purchase.class, "p");
        purchase.await(Purchase.start(new Purchase.Plan()));
        app.advance(Duration.ofSeconds(1));

        account.await(new Account.Cancel());
        app.advance(Duration.ofHours(3));

        assertThat(purchase.await(Purchase.status()).phase()).isEqualTo(WorkflowStatus.Phase.STUCK);
        assertThat(purchase.await(Purchase.skip("charge")).phase()).isEqualTo(WorkflowStatus.Phase.DONE);
    }

    @Test
    void a_branch_that_is_cut_off_waits_quietly() {
        EntityRef<Basket> basket = app.entity(Basket.class, "p");
        basket.await(Basket.start(new Purchase.Plan()));
        app.advance(Duration.ofSeconds(1));

        account.await(new Account.Cancel());
        app.advance(Duration.ofHours(3));

        assertThat(basket.await(Basket.status()).phase()).isEqualTo(WorkflowStatus.Phase.STUCK);
    }

    @Test
    void a_parked_ask_gets_the_reply_of_the_erasing_handler() {
        account.await(new Account.Open());
        CompletionStage<Integer> balance = account.ask(new Account.AwaitClose());
        app.advance(Duration.ofMillis(100));

        bank.await(new Bank.Send("drop"));

        assertThat(app.await(balance)).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void a_parked_request_gets_its_reply_although_the_erasing_handler_drops_the_queue(boolean hasKey) {
        account.await(new Account.Open());
        Account.AwaitChange request = new Account.AwaitChange();
        CompletionStage<Integer> balance = hasKey ? account.once("k").ask(request) : account.ask(request);
        app.advance(Duration.ofMillis(100));

        bank.await(new Bank.Send("drop"));

        assertThat(app.await(balance)).isEqualTo(7);
    }

    @Test
    void an_erasing_message_to_itself_does_not_disturb_one_from_another_sender() {
        for (int delayMillis = 0; delayMillis < 30; delayMillis++) {
            bank.tell(new Bank.Send("drop"));
            app.advance(Duration.ofMillis(delayMillis));
            account.tell(new Account.CancelLater());
            app.advance(Duration.ofSeconds(30));
        }

        assertThat(bank.await(new Bank.Get())).isEqualTo("dropped".repeat(30));
    }
}
