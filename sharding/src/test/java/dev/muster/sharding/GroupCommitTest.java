package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@SuppressWarnings("FutureReturnValueIgnored") // The kit runs every callback before it settles.
@Tag("extended")
class GroupCommitTest {
    private static final EntitySettings GROUPED = EntitySettings.defaults().withGroupCommit();

    /** For each handled {@code Add}, how many events had been committed. Equal neighbors share a commit. */
    private final List<Integer> committedAtHandler = new ArrayList<>();

    /** The totals that have left the entity, by any means, before the store had them. */
    private final List<Long> leaked = new ArrayList<>();

    private ClusterKit app = open(1);

    public static final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
        public record Added(long by, String note) {}

        public record Add(String note) implements Request<Counter, Long> {}

        public record AddAndSend() implements Request<Counter, Long> {}

        public record AddThenRelease() implements Request<Counter, Void> {}

        public record AddThenFail() implements Request<Counter, Void> {}

        public record RejectWaiters() implements Request<Counter, Void> {}

        public record Get() implements Request<Counter, Long> {}

        public record Refuse() implements Request<Counter, Long> {}

        public record Observe() implements Request<Counter, Void> {}

        public record Fail() implements Request<Counter, Long> {}

        public record Poison() implements Request<Counter, Long> {}

        public record Wait() implements Request<Counter, Long> {}

        public record Release() implements Request<Counter, Long> {}

        public record Erase() implements Request<Counter, Long> {}

        public record Block() implements Request<Counter, List<Integer>> {}

        Counter(Runnable onHandled, LongConsumer onOutput) {
            super(0L);
            Waiting<Long> waiting = new Waiting<>();
            on(Add.class, add -> {
                onHandled.run();
                return persist(new Added(1, add.note())).thenReply(total -> total);
            });
            on(
                    AddThenRelease.class,
                    add -> persist(new Added(1, ""))
                            .thenRun(onOutput::accept)
                            .thenRun(waiting::replyAll)
                            .thenDone());
            on(
                    AddThenFail.class,
                    add -> persist(new Added(1, ""))
                            .thenRun(total -> {
                                throw new IllegalStateException("planted");
                            })
                            .thenDone());
            on(RejectWaiters.class, reject -> {
                waiting.rejectAll("too late");
                return done();
            });
            on(
                    AddAndSend.class,
                    add -> persist(new Added(1, ""))
                            .thenSend(entity(Basket.class, "b"), new Basket.Put((int) (state() + 1)))
                            .remind("later " + state(), Duration.ofMinutes(5), new Add(""))
                            .thenReply(total -> total));
            on(Get.class, get -> reply(state()));
            on(Refuse.class, refuse -> reject(Long.toString(state())));
            on(Observe.class, observe -> persist().thenRun(onOutput::accept).thenDone());
            on(Fail.class, fail -> {
                throw new IllegalStateException("planted");
            });
            on(Poison.class, poison -> persist(new Added(-1, "")).thenReply(total -> total));
            on(Wait.class, wait -> replyLater(waiting));
            on(Release.class, release -> {
                waiting.replyAll(state());
                return reply(state());
            });
            on(Erase.class, erase -> forget().thenReply(total -> total));
            on(Block.class, block -> reply(entity(Basket.class, "b").await(new Basket.Put(1))));
        }

        @Override
        protected Long apply(Long total, Added added) {
            if (added.by() < 0) {
                throw new IllegalStateException("planted");
            }
            return total + added.by();
        }
    }

    /** Has a mutable state, which it also returns as its reply. */
    public static final class Basket extends DurableEntity<Basket, Basket.Items> {
        public record Items(List<Integer> all) {}

        public record Put(int item) implements Request<Basket, List<Integer>> {}

        public record Spoil() implements Request<Basket, Void> {}

        public record AwaitPut() implements Request<Basket, List<Integer>> {}

        Basket() {
            super(new Items(new ArrayList<>()));
            Waiting<List<Integer>> waiting = new Waiting<>();
            on(AwaitPut.class, await -> replyLater(waiting));
            on(Put.class, put -> {
                state().all().add(put.item());
                waiting.replyAll(state().all());
                return save(state()).thenReply(Items::all);
            });
            on(Spoil.class, spoil -> {
                state().all().add(-1);
                throw new IllegalStateException("planted");
            });
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void queued_requests_share_commits_and_get_their_own_replies() {
        List<CompletableFuture<Long>> replies = addAll(100, "");

        assertThat(replies)
                .extracting(app::await)
                .isEqualTo(LongStream.rangeClosed(1, 100).boxed().toList());
        assertThat(new TreeSet<>(committedAtHandler)).hasSizeLessThan(20);
        assertThat(leaked).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_group_is_bounded_in_count_and_in_bytes() {
        addAll(900, "").forEach(app::await);
        assertThat(largestGroup()).isBetween(2L, 256L);
        committedAtHandler.clear();

        addAll(30, "x".repeat(200_000)).forEach(app::await);

        assertThat(largestGroup()).isBetween(2L, 6L); // The handler of the one that does not fit has run too.
    }

    @Test
    void nothing_leaves_the_entity_before_the_writes_ahead_of_it_have_committed_whatever_the_store_does() {
        for (int seed = 1; seed <= 8; seed++) {
            app.close();
            app = open(seed);
            app.injectFaults(InjectedFault.STORE_FAILURE, InjectedFault.UNKNOWN_WRITE_OUTCOME);
            List<CompletableFuture<Long>> adds = new ArrayList<>();
            for (int round = 0; round < 10; round++) {
                adds.addAll(addAll(5, ""));
                counter().ask(new Counter.Get()).thenAccept(this::checkOutput);
                counter().ask(new Counter.Refuse()).whenComplete((none, failure) -> {
                    if (failure.getMessage().matches("\\d+")) {
                        checkOutput(Long.parseLong(failure.getMessage()));
                    }
                });
                counter().tell(new Counter.Observe());
                adds.addAll(addAll(5, ""));
                app.advance(Duration.ofSeconds(11));
            }
            app.settle();

            long acknowledged =
                    adds.stream().filter(add -> !add.isCompletedExceptionally()).count();
            long unknown =
                    adds.stream().filter(GroupCommitTest::hasUnknownOutcome).count();
            assertThat(leaked).as("seed %d", seed).isEmpty();
            assertThat(stored()).as("seed %d", seed).isBetween(acknowledged, acknowledged + unknown);
        }
    }

    @Test
    void a_request_that_throws_or_cannot_be_applied_fails_alone() {
        List<CompletableFuture<Long>> adds = new ArrayList<>();
        List<CompletionStage<Long>> failing = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            adds.addAll(addAll(5, ""));
            failing.add(counter().ask(round % 2 == 0 ? new Counter.Fail() : new Counter.Poison()));
        }

        assertThat(adds)
                .extracting(app::await)
                .isEqualTo(LongStream.rangeClosed(1, 30).boxed().toList());
        failing.forEach(reply -> assertThatThrownBy(() -> app.await(reply)).hasMessageContaining("planted"));
        assertThat(stored()).isEqualTo(30);
    }

    @Test
    void a_copy_of_a_keyed_request_in_the_same_queue_runs_once_and_waits_for_the_commit() {
        List<CompletionStage<Long>> replies = new ArrayList<>();
        for (int index = 0; index < 40; index++) {
            CompletionStage<Long> reply = counter().once("key " + index / 2).ask(new Counter.Add(""));
            reply.thenAccept(this::checkOutput);
            replies.add(reply);
        }
        replies.forEach(app::await);
        app.restart();

        assertThat(app.await(counter().once("key 7").ask(new Counter.Add("")))).isEqualTo(app.await(replies.get(14)));
        assertThat(stored()).isEqualTo(20);
        assertThat(leaked).isEmpty();
    }

    @Test
    void the_messages_and_reminders_of_all_members_survive_a_restart() {
        Stream.generate(() -> counter().ask(new Counter.AddAndSend()))
                .limit(20)
                .toList()
                .forEach(app::await);

        app.restart();
        app.advance(Duration.ofMinutes(6));

        assertThat(app.state(Basket.class, "b"))
                .isEqualTo(new Basket.Items(IntStream.rangeClosed(1, 20).boxed().toList()));
        assertThat(stored()).isEqualTo(40);
    }

    @Test
    void an_erasure_and_a_deferred_reply_take_effect_in_their_place_in_the_queue() {
        addAll(3, "");
        CompletionStage<Long> waiter = counter().once("wait").ask(new Counter.Wait());
        addAll(3, "");
        counter().tell(new Counter.Release());
        addAll(3, "");
        CompletionStage<Long> erased = counter().ask(new Counter.Erase());
        List<CompletableFuture<Long>> after = addAll(3, "");

        assertThat(app.await(waiter)).isEqualTo(6);
        assertThat(app.await(erased)).isEqualTo(9);
        assertThat(after).extracting(app::await).containsExactly(1L, 2L, 3L);
    }

    @Test
    void a_snapshot_after_a_group_has_the_state_of_its_last_member() {
        addAll(250, "");
        counter().tell(new Counter.Poison());
        addAll(20, "").forEach(app::await);

        app.restart();

        assertThat(app.await(counter().ask(new Counter.Get()))).isEqualTo(270);
    }

    @Test
    void a_mutable_reply_and_a_mutable_state_are_unaffected_by_later_requests() {
        EntityRef<Basket> basket = app.entity(Basket.class, "b");
        List<CompletionStage<List<Integer>>> replies = IntStream.rangeClosed(1, 4)
                .mapToObj(item -> basket.ask(new Basket.Put(item)))
                .toList();
        basket.ask(new Basket.Spoil());

        assertThat(replies)
                .extracting(app::await)
                .containsExactly(List.of(1), List.of(1, 2), List.of(1, 2, 3), List.of(1, 2, 3, 4));
        assertThat(app.await(basket.ask(new Basket.Put(5)))).containsExactly(1, 2, 3, 4, 5);
    }

    @Test
    void a_reply_to_a_waiting_caller_is_unaffected_by_later_requests() {
        EntityRef<Basket> basket = app.entity(Basket.class, "b");
        CompletionStage<List<Integer>> waiter = basket.ask(new Basket.AwaitPut());

        basket.tell(new Basket.Put(1));
        basket.tell(new Basket.Put(2));
        basket.ask(new Basket.Spoil());

        assertThat(app.await(waiter)).containsExactly(1);
    }

    @Test
    void an_action_runs_after_the_commit_and_before_the_next_handler() {
        CompletionStage<Long> waiter = counter().ask(new Counter.Wait());

        addAll(3, "");
        counter().tell(new Counter.AddThenRelease());
        counter().tell(new Counter.RejectWaiters());

        assertThat(app.await(waiter)).isEqualTo(4);
        assertThat(leaked).isEmpty();
    }

    @Test
    void actions_that_throw_between_healthy_requests_cause_no_backoff() {
        List<CompletableFuture<Long>> adds = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            adds.addAll(addAll(4, ""));
            counter().ask(new Counter.AddThenFail());
        }

        assertThat(adds).extracting(app::await).hasSize(20).endsWith(24L);
    }

    @Test
    void a_handler_cannot_wait_for_another_entity() {
        assertThatThrownBy(() -> app.await(counter().ask(new Counter.Block()))).hasMessageContaining("group commit");

        app.settle();
        assertThat(app.ids(Basket.class)).isEmpty();
    }

    private ClusterKit open(long seed) {
        return ClusterKit.of(
                ClusterKit.application()
                        .entity(
                                Counter.class,
                                () -> new Counter(() -> committedAtHandler.add((int) stored()), this::checkOutput),
                                GROUPED)
                        .entity(Basket.class, Basket::new, GROUPED),
                seed);
    }

    private EntityRef<Counter> counter() {
        return app.entity(Counter.class, "c");
    }

    private long stored() {
        return app.events(Counter.class, "c").size();
    }

    private void checkOutput(long total) {
        if (total > stored()) {
            leaked.add(total);
        }
    }

    private List<CompletableFuture<Long>> addAll(int count, String note) {
        return Stream.generate(() -> counter().ask(new Counter.Add(note)).toCompletableFuture())
                .limit(count)
                .peek(reply -> reply.thenAccept(this::checkOutput))
                .toList();
    }

    private long largestGroup() {
        return committedAtHandler.stream()
                .distinct()
                .mapToLong(committed ->
                        committedAtHandler.stream().filter(committed::equals).count())
                .max()
                .orElse(0);
    }

    private static boolean hasUnknownOutcome(CompletableFuture<?> reply) {
        try {
            reply.join();
            return false;
        } catch (CompletionException failed) {
            return ((EntityException) failed.getCause()).outcome() != RequestOutcome.NOT_APPLIED;
        }
    }
}
