package dev.muster.sharding;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class StoredCallsTest {
    /** Records each attempt, and leaves it open unless it has an answer. */
    static final class Bank {
        final List<Attempt> attempts = new CopyOnWriteArrayList<>();
        Function<Attempt, CompletionStage<String>> answer = Attempt::outcome;
        boolean isReplyHandlerBroken;

        record Attempt(String key, long cents, RequestContext context, CompletableFuture<String> outcome) {}

        CompletionStage<String> charge(String key, long cents) {
            Attempt attempt = new Attempt(key, cents, RequestContext.current(), new CompletableFuture<>());
            attempts.add(attempt);
            return answer.apply(attempt);
        }

        List<String> keys() {
            return attempts.stream().map(Attempt::key).distinct().toList();
        }
    }

    static final class Till extends EventSourcedEntity<Till, List<String>, Till.Noted> {
        record Pay(List<Long> amounts) implements Request<Till, Void> {}

        record PayBlocking(long cents) implements Request<Till, Void> {}

        record PayAndThrow() implements Request<Till, Void> {}

        record CallUnregistered() implements Request<Till, Void> {}

        record PayLater() implements Request<Till, Void> {}

        record Notify() implements Request<Till, Void> {}

        record Close() implements Request<Till, Void> {}

        record Notes() implements Request<Till, List<String>> {}

        record Charge(long cents) implements Request<Till, String> {}

        record ChargeBlocking(long cents) implements Request<Till, String> {}

        record Noted(String text) {}

        Till(Bank bank) {
            super(List.of());
            onCall(Charge.class, (charge, key) -> bank.charge(key, charge.cents()));
            onCallBlocking(
                    ChargeBlocking.class,
                    (charge, key) -> bank.charge(key, charge.cents())
                            .toCompletableFuture()
                            .join());
            on(Pay.class, pay -> {
                Persisted<List<String>> write = persist();
                pay.amounts().forEach(cents -> write.thenCall(new Charge(cents)));
                return write.thenDone();
            });
            on(
                    PayBlocking.class,
                    pay -> persist().thenCall(new ChargeBlocking(pay.cents())).thenDone());
            on(PayAndThrow.class, pay -> {
                Persisted<List<String>> unused = persist().thenCall(new Charge(1));
                throw new IllegalStateException("changed its mind");
            });
            on(CallUnregistered.class, call -> persist().thenCall(new Notes()).thenDone());
            on(
                    PayLater.class,
                    pay -> persist()
                            .remind("pay", Duration.ofMinutes(5), new Charge(1))
                            .thenDone());
            on(
                    Notify.class,
                    notify -> persist()
                            .thenSend(entity(Voucher.class, "v"), new Voucher.Redeem())
                            .thenDone());
            on(Close.class, close -> forget().thenDone());
            on(Notes.class, notes -> reply(state()));
            onReply(Charge.class, (charge, receipt) -> {
                if (bank.isReplyHandlerBroken) {
                    throw new IllegalStateException("a bug");
                }
                return persist(new Noted(receipt)).thenDone();
            });
            onReply(
                    ChargeBlocking.class,
                    (charge, receipt) -> persist(new Noted(receipt)).thenDone());
            onRejected(
                    Charge.class,
                    (charge, reason) -> persist(new Noted("no: " + reason)).thenDone());
            onRejected(
                    ChargeBlocking.class,
                    (charge, reason) -> persist(new Noted("no: " + reason)).thenDone());
        }

        @Override
        protected List<String> apply(List<String> notes, Noted event) {
            List<String> all = new ArrayList<>(notes);
            all.add(event.text());
            return List.copyOf(all);
        }
    }

    /** Stores its calls with its state, and is erased by the reply to the first. */
    static final class Voucher extends DurableEntity<Voucher, Integer> {
        record Redeem() implements Request<Voucher, Void> {}

        record Debit(long cents) implements Request<Voucher, String> {}

        Voucher(Bank bank) {
            super(0);
            onCall(Debit.class, (charge, key) -> bank.charge(key, charge.cents()));
            on(
                    Redeem.class,
                    redeem -> save(1).thenCall(new Debit(1))
                            .thenCall(new Debit(2))
                            .thenDone());
            onReply(Debit.class, (charge, receipt) -> charge.cents() == 1 ? forget().thenDone() : done());
        }
    }

    /** Gets the same reply from a service or from another entity. */
    static final class Courier extends EventSourcedEntity<Courier, Integer, Courier.Answered> {
        record Dispatch(boolean isCall) implements Request<Courier, Void> {}

        record Call() implements Request<Courier, Void> {}

        record Message() implements Request<Courier, Void> {}

        record Answered() {}

        Courier() {
            super(0);
            onCall(Call.class, (call, key) -> completedFuture(null));
            on(Message.class, message -> done());
            on(
                    Dispatch.class,
                    dispatch -> dispatch.isCall()
                            ? persist().thenCall(new Call()).thenDone()
                            : persist()
                                    .thenSend(entity(Courier.class, "receiver"), new Message())
                                    .thenDone());
            onReply(Call.class, (call, none) -> persist(new Answered()).thenDone());
            onReply(Message.class, (message, none) -> persist(new Answered()).thenDone());
        }

        @Override
        protected Integer apply(Integer answers, Answered event) {
            return answers + 1;
        }
    }

    private final Bank bank = new Bank();

    private EntityKit<Till> newKit() {
        return EntityKit.of(() -> new Till(bank), "t");
    }

    private static ClusterKit.Application application(Bank bank) {
        return ClusterKit.application()
                .entity(Till.class, () -> new Till(bank))
                .entity(Voucher.class, () -> new Voucher(bank));
    }

    private static Till.Pay pay(Long... amounts) {
        return new Till.Pay(List.of(amounts));
    }

    private static List<String> notes(EntityKit<Till> kit) {
        return kit.ask(new Till.Notes()).reply();
    }

    @Test
    void calls_run_in_parallel_with_keys_of_their_own() {
        EntityKit<Till> kit = newKit();
        kit.ask(pay(5L, 5L));

        bank.attempts.get(1).outcome().complete("second");
        assertThat(notes(kit)).containsExactly("second");
        bank.attempts.get(0).outcome().complete("first");

        assertThat(notes(kit)).containsExactly("second", "first");
        assertThat(bank.keys()).hasSize(2);
    }

    @Test
    void a_result_from_another_thread_reaches_the_kit() {
        EntityKit<Till> kit = newKit();
        kit.ask(pay(5L));

        CompletableFuture.runAsync(() -> bank.attempts.get(0).outcome().complete("ok"))
                .join();

        assertThat(notes(kit)).containsExactly("ok");
    }

    @Test
    void a_rejection_is_handled_and_not_retried() {
        bank.answer = attempt -> failedFuture(new RequestRejected("declined"));
        EntityKit<Till> kit = newKit();

        kit.ask(pay(5L));
        kit.ask(new Till.PayBlocking(5));
        kit.advance(Duration.ofHours(1));

        assertThat(notes(kit)).containsExactly("no: declined", "no: declined");
        assertThat(bank.attempts).hasSize(2);
    }

    static List<Function<Bank.Attempt, CompletionStage<String>>> failures() {
        return List.of(
                attempt -> failedFuture(new IOException("reset")),
                attempt -> null,
                attempt -> failedFuture(EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.UNKNOWN, "reused")),
                attempt -> {
                    throw new StackOverflowError();
                },
                Bank.Attempt::outcome);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void a_failed_or_silent_attempt_is_retried_with_its_key(Function<Bank.Attempt, CompletionStage<String>> failure) {
        bank.answer = attempt -> bank.attempts.size() < 3 ? failure.apply(attempt) : completedFuture("ok");
        EntityKit<Till> kit = newKit();

        kit.ask(pay(5L));
        kit.advance(Duration.ofMinutes(3));

        assertThat(notes(kit)).containsExactly("ok");
        assertThat(bank.attempts).hasSize(3);
        assertThat(bank.keys()).hasSize(1);
    }

    @Test
    void a_call_keeps_its_key_and_its_context_through_a_restart_after_days() {
        RequestContext ann = RequestContext.of("user", "ann");
        EntityKit<Till> kit = newKit();
        kit.ask(ann, pay(5L));

        kit.restartAt(kit.now().plus(Duration.ofDays(3)));
        kit.advance(Duration.ofSeconds(1));
        bank.attempts.forEach(attempt -> attempt.outcome().complete("ok"));

        assertThat(notes(kit)).containsExactly("ok");
        assertThat(bank.attempts).extracting(Bank.Attempt::context).containsExactly(ann, ann);
        assertThat(bank.keys()).hasSize(1);
    }

    @Test
    void a_handler_that_throws_makes_no_call_and_repeats_no_running_one() {
        EntityKit<Till> kit = newKit();
        kit.ask(pay(5L));

        assertThatThrownBy(() -> kit.ask(new Till.PayAndThrow())).hasMessageContaining("changed its mind");
        kit.advance(Duration.ofSeconds(30));
        bank.attempts.get(0).outcome().complete("ok");

        assertThat(notes(kit)).containsExactly("ok");
        assertThat(bank.attempts).hasSize(1);
    }

    @Test
    void a_call_can_be_neither_sent_nor_scheduled() {
        assertThatThrownBy(() -> newKit().ask(new Till.Charge(5))).hasMessageContaining("store it with thenCall");
        assertThatThrownBy(() -> newKit().ask(new Till.PayLater())).hasMessageContaining("store it with thenCall");
        assertThat(bank.attempts).isEmpty();
    }

    @Test
    void a_failing_reply_handler_gets_the_same_answer_again() {
        bank.answer = attempt -> completedFuture("receipt " + bank.attempts.size());
        bank.isReplyHandlerBroken = true;
        try (ClusterKit kit = ClusterKit.of(application(bank), 1)) {
            kit.await(kit.entity(Till.class, "t").ask(pay(5L)));
            kit.advance(Duration.ofHours(1));

            bank.isReplyHandlerBroken = false;
            kit.settle();

            assertThat(kit.state(Till.class, "t")).isEqualTo(List.of("receipt 1"));
            assertThat(bank.attempts).hasSize(1);
        }
    }

    @Test
    void calls_that_hang_do_not_hold_up_a_message() {
        EntityKit<Till> kit = newKit();
        kit.ask(new Till.Pay(Collections.nCopies(900, 5L)));

        kit.ask(new Till.Notify());

        assertThat(kit.sent()).hasSize(1);
        assertThat(bank.attempts).hasSize(256);
    }

    @Test
    void a_record_without_a_function_is_refused_with_the_remedy() {
        assertThatThrownBy(() -> newKit().ask(new Till.CallUnregistered()))
                .hasMessageContaining("register one with onCall(Notes.class, ...)");
    }

    @Test
    void a_call_outlasts_an_erasure_and_the_next_entity_has_other_keys() {
        try (ClusterKit kit = ClusterKit.of(application(bank), 1)) {
            EntityRef<Till> till = kit.entity(Till.class, "t");
            kit.await(till.ask(pay(5L)));
            kit.await(till.ask(new Till.Close()));
            kit.advance(Duration.ofSeconds(1));
            assertThat(bank.attempts).hasSize(1);

            bank.attempts.get(0).outcome().completeExceptionally(new IOException("down"));
            bank.answer = attempt -> completedFuture("ok");
            kit.settle();
            assertThat(kit.ids(Till.class)).isEmpty();
            kit.await(till.ask(pay(5L)));
            kit.settle();

            assertThat(kit.state(Till.class, "t")).isEqualTo(List.of("ok"));
            assertThat(bank.keys()).hasSize(2);
        }
    }

    @Test
    void a_reply_that_erases_its_entity_does_not_repeat_the_other_calls() {
        try (ClusterKit kit = ClusterKit.of(application(bank), 1)) {
            kit.await(kit.entity(Voucher.class, "v").ask(new Voucher.Redeem()));
            kit.advance(Duration.ofSeconds(1));

            bank.attempts.get(0).outcome().complete("ok");
            kit.advance(Duration.ofSeconds(5));
            assertThat(kit.ids(Voucher.class)).isEmpty();
            bank.attempts.get(1).outcome().complete("ok");
            kit.advance(Duration.ofMinutes(1));

            assertThat(kit.ids(Voucher.class)).isEmpty();
            assertThat(bank.attempts).hasSize(2);
        }
    }

    @Test
    void a_call_takes_one_write_besides_that_of_its_reply() {
        bank.answer = attempt -> completedFuture("ok");
        try (ClusterKit kit = ClusterKit.of(application(bank), 1)) {
            List<String> appends = new ArrayList<>();
            kit.cluster().store().addJournalListener(appends::add);

            kit.await(kit.entity(Till.class, "t").ask(pay(5L)));
            kit.advance(Duration.ofMinutes(1));

            assertThat(appends).filteredOn("Till|t"::equals).hasSize(2);
        }
    }

    @Test
    void a_call_takes_the_writes_of_an_outbox_message_without_that_of_the_receiver() {
        assertThat(countAppends(true)).isPositive().isEqualTo(countAppends(false) - 1);
    }

    /** Counts every append to the store, including those of the wake-up schedule. */
    private static int countAppends(boolean isCall) {
        try (ClusterKit kit = ClusterKit.of(ClusterKit.application().entity(Courier.class, Courier::new), 1)) {
            AtomicInteger appends = new AtomicInteger();
            kit.cluster().store().setAppendListener((entries, stored) -> appends.incrementAndGet());

            kit.await(kit.entity(Courier.class, "sender").ask(new Courier.Dispatch(isCall)));
            kit.advance(Duration.ofMinutes(10));

            assertThat(kit.state(Courier.class, "sender")).isEqualTo(1);
            return appends.get();
        }
    }

    @Test
    @Tag("extended")
    void under_faults_each_call_has_one_key_and_its_reply_is_handled_once() {
        ClusterKit.explore(100, Bank::new, StoredCallsTest::application, (flaky, kit) -> {
            flaky.answer = attempt -> flaky.attempts.size() % 3 == 0
                    ? failedFuture(new IOException("reset"))
                    : completedFuture("paid " + attempt.cents());
            kit.injectFaults();
            for (long cents = 0; cents < 12; cents++) {
                EntityRef<Till> till = kit.entity(Till.class, "t" + cents % 2);
                Request<Till, Void> request = cents % 4 < 2 ? pay(cents) : new Till.PayBlocking(cents);
                boolean isStored = false;
                while (!isStored) {
                    isStored = kit.await(
                            till.once("pay-" + cents).ask(request).handle((done, failure) -> failure == null));
                }
            }
            kit.settle();

            Map<Long, String> keys = new HashMap<>();
            flaky.attempts.forEach(attempt -> assertThat(keys.computeIfAbsent(attempt.cents(), cents -> attempt.key()))
                    .isEqualTo(attempt.key()));
            assertThat(flaky.keys()).hasSize(12);
            assertThat(List.of("t0", "t1").stream().flatMap(id -> kit.events(Till.class, id).stream()))
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 12)
                            .mapToObj(cents -> new Till.Noted("paid " + cents))
                            .toList());
        });
    }

    @Test
    @Tag("extended")
    @Tag("real-time")
    void on_a_node_the_entity_serves_requests_while_its_call_blocks(@TempDir Path snapshots) {
        ActorTestKit system = TestNode.start(snapshots, Map.of());
        try {
            Sharding sharding = Sharding.start(
                    system.system(),
                    List.of(new EntityType<>(Till.class, () -> new Till(bank), TestNode.PATIENT)),
                    ShardingSettings.defaults());
            EntityRef<Till> till = sharding.entity(Till.class, "t").withContext(RequestContext.of("user", "ann"));

            till.await(new Till.PayBlocking(5));
            await().atMost(Duration.ofMinutes(1)).until(() -> !bank.attempts.isEmpty());
            assertThat(till.await(new Till.Notes())).isEmpty();
            bank.attempts.get(0).outcome().complete("ok");

            await().atMost(Duration.ofMinutes(1)).until(() -> till.await(new Till.Notes()), List.of("ok")::equals);
            assertThat(bank.attempts)
                    .extracting(Bank.Attempt::context)
                    .containsExactly(RequestContext.of("user", "ann"));
        } finally {
            system.shutdownTestKit();
        }
    }
}
