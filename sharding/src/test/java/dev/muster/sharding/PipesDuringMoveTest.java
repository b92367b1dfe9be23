package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers the pipes and deferred asks without a key of an entity whose shard moves. */
@Tag("extended")
class PipesDuringMoveTest {
    private static final int PAYMENTS = 30;

    private final List<String> charges = new ArrayList<>();
    private ClusterKit app;

    static final class Payment extends DurableEntity<Payment, Boolean> {
        record Pay(int millis) implements Request<Payment, Boolean> {}

        record AwaitPayment() implements Request<Payment, Boolean> {}

        record Charged() implements Request<Payment, Void> {}

        private final Waiting<Boolean> callers = new Waiting<>();

        Payment(PipesDuringMoveTest test) {
            super(false);
            on(Pay.class, pay -> {
                pipe(test.charge(id(), pay.millis()), done -> new Charged());
                return replyLater(callers);
            });
            on(AwaitPayment.class, request -> state() ? reply(true) : replyLater(callers));
            on(Charged.class, charged -> {
                callers.replyAll(true);
                return save(true).thenDone();
            });
        }
    }

    @Test
    void a_move_lets_short_pipes_finish() {
        explore(() -> {
            List<CompletableFuture<Boolean>> replies = askAll(new Payment.Pay(1500));
            app.settle();

            assertThat(replies).allSatisfy(reply -> assertThat(reply).isCompletedWithValue(true));
            assertThat(charges).doesNotHaveDuplicates();
        });
    }

    @Test
    void an_ask_whose_pipe_outlasts_a_move_fails_with_an_unknown_outcome_and_is_not_repeated() {
        List<Throwable> failures = new ArrayList<>();

        explore(() -> {
            askAll(new Payment.Pay(20_000)).forEach(reply -> app.await(reply.exceptionally(failures::add)));
            assertThat(charges).doesNotHaveDuplicates();
        });

        assertThat(failures)
                .isNotEmpty()
                .allMatch(failure ->
                        failure instanceof EntityFailed failed && failed.outcome() == RequestOutcome.UNKNOWN);
    }

    @Test
    void an_ask_that_only_waits_follows_its_entity() {
        explore(() -> {
            List<CompletableFuture<Boolean>> replies = askAll(new Payment.AwaitPayment());

            for (int id = 0; id < PAYMENTS; id++) {
                app.entity(Payment.class, "p" + id).tell(new Payment.Pay(200));
            }
            app.advance(Duration.ofSeconds(5));
            app.settle();

            assertThat(replies).allSatisfy(reply -> assertThat(reply).isCompletedWithValue(true));
        });
    }

    private void explore(Runnable scenario) {
        ClusterKit.explore(20, () -> ClusterKit.application().entity(Payment.class, () -> new Payment(this)), kit -> {
            app = kit;
            charges.clear();
            kit.injectFaults(InjectedFault.HAND_OFF);
            scenario.run();
        });
    }

    private List<CompletableFuture<Boolean>> askAll(Request<Payment, Boolean> request) {
        List<CompletableFuture<Boolean>> replies = new ArrayList<>();
        for (int id = 0; id < PAYMENTS; id++) {
            replies.add(app.entity(Payment.class, "p" + id)
                    .ask(request, Duration.ofMinutes(2))
                    .toCompletableFuture());
            app.advance(Duration.ofMillis(100));
        }
        return replies;
    }

    private CompletableFuture<Boolean> charge(String id, int millis) {
        charges.add(id);
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        app.cluster().submitAfter(Duration.ofMillis(millis), () -> result.complete(true));
        return result;
    }
}
