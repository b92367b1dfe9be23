package dev.muster.entities.foundation.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drives feeds on one thread, with the test as the owner, so that it decides the order of replies. */
class SubscriptionsTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Poll> polls = new ArrayList<>();

    private MemoryBudget budget = new MemoryBudget(1L << 30);

    /** Has no ask registry, which only a failed poll needs. */
    private Subscriptions subscriptions = new Subscriptions(null, budget, () -> tasks::add, 1);

    private record Poll(WatchKey key, CompletableFuture<Cbor> reply) {}

    @Test
    void all_subscribers_of_a_source_share_one_poll() {
        List<Collector> collectors = List.of(subscribe("a"), subscribe("a"), subscribe("a"));

        answer(0, 0, 0);
        answer(1, 0, 1);

        assertThat(polls).hasSize(3);
        assertThat(collectors).extracting(Collector::values).containsOnly(List.of(1L));
    }

    @Test
    void the_late_reply_to_a_replaced_poll_repeats_nothing() {
        Collector early = subscribe("a");
        answer(0, 0, 0);
        subscribe("a");

        answer(2, 0, 2);
        answer(1, 0, 1);

        assertThat(early.values()).containsExactly(1L, 2L);
        assertThat(polls.get(polls.size() - 1).key().position()).isEqualTo(2);
    }

    @Test
    void a_follower_whose_read_overtakes_the_feed_gets_no_event_twice() {
        subscribe("a");
        answer(0, 5, 5);
        Collector late = new Collector();
        feed("a").after(3).subscribe(late);
        answer(2, 5, 5);
        assertThat(polls.get(4).key().feedId()).isEqualTo(WatchKey.NO_FEED);

        answer(4, 3, 7);
        answer(3, 5, 8);

        assertThat(late.values()).containsExactly(4L, 5L, 6L, 7L, 8L);
    }

    @Test
    void a_feed_stops_polling_when_its_last_subscriber_cancels() {
        Collector collector = subscribe("a");
        answer(0, 0, 0);

        collector.subscription.cancel();
        answer(1, 0, 1);

        assertThat(polls).hasSize(2);
        assertThat(collector.values()).isEmpty();
        assertThat(subscriptions.feeds()).isEmpty();
    }

    @Test
    void a_subscriber_without_demand_learns_that_its_node_has_stopped_exactly_once() {
        Collector collector = new Collector(0);
        feed("a").subscribe(collector);

        subscriptions.close();
        subscriptions.close();
        runTasks();
        collector.subscription.request(-1);
        runTasks();

        assertThat(collector.failures).singleElement().isInstanceOf(NotOwner.class);
    }

    @Test
    @Tag("slow")
    void a_node_at_its_limit_of_sources_accepts_subscribers_only_for_those() {
        for (int index = 0; index < 100_000; index++) {
            subscribe("id" + index);
        }

        assertThat(subscribe("another").failures).singleElement().isInstanceOf(Overloaded.class);
        assertThat(subscribe("id0").failures).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_node_at_its_limit_of_subscribers_accepts_another_after_one_has_canceled() {
        Feed<Long> feed = feed("a");
        Collector shared = new Collector(0);
        for (int count = 0; count < 1_000_000; count++) {
            feed.subscribe(shared);
            runTasks();
        }
        assertThat(subscribe("a").failures).singleElement().isInstanceOf(Overloaded.class);

        shared.subscription.cancel();

        assertThat(subscribe("a").failures).isEmpty();
    }

    @Test
    void one_source_cannot_take_all_the_room_for_subscriptions() {
        useBudgetOf(1 << 20);

        while (subscribe("a").failures.isEmpty()) {
            assertThat(budget.usedBytes(MemoryUse.LIVE_UPDATES)).isLessThan(1 << 19);
        }

        assertThat(subscribe("a").failures).singleElement().isInstanceOf(Overloaded.class);
        assertThat(subscribe("b").failures).isEmpty();
        assertThat(budget.refusals(MemoryUse.LIVE_UPDATES)).isEqualTo(2);
    }

    @Test
    void a_stalled_subscriber_without_room_reads_from_the_owner_again() {
        useBudgetOf(1 << 10);
        Collector stalled = new Collector(2);
        feed("a").subscribe(stalled);
        answer(0, 0, 0);
        for (int poll = 1; poll <= 10; poll++) {
            answer(poll, (poll - 1) * 500L, poll * 500L);
        }
        assertThat(budget.usedBytes(MemoryUse.LIVE_UPDATES)).isLessThan(50_000);

        stalled.subscription.request(2);
        runTasks();
        answer(polls.size() - 1, 1, 10);

        assertThat(stalled.values()).containsExactly(1L, 2L, 3L);
        stalled.subscription.cancel();
        assertThat(budget.usedBytes(MemoryUse.LIVE_UPDATES)).isZero();
    }

    private void useBudgetOf(long bytes) {
        budget = new MemoryBudget(bytes);
        subscriptions = new Subscriptions(null, budget, () -> tasks::add, 1);
    }

    private Collector subscribe(String id) {
        Collector collector = new Collector();
        feed(id).subscribe(collector);
        runTasks();
        return collector;
    }

    /** Returns a feed whose values are their sequence numbers. */
    private Feed<Long> feed(String id) {
        return Feeds.topic(
                new Target(id),
                Long.class,
                (FeedPosition position, EncodedValue value) -> new Update.Item<>(position, position.sequenceNr()));
    }

    private void answer(int poll, long after, long upTo) {
        List<PollResult.Entry> entries = LongStream.rangeClosed(after + 1, upTo)
                .mapToObj(number -> new PollResult.Entry(number, new EncodedValue("Event", Cbor.EMPTY)))
                .toList();
        PollResult result = new PollResult(0, after, upTo, upTo, null, entries);
        polls.get(poll).reply().complete(result.toReply().value());
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private final class Target implements PollTarget {
        private final String id;

        Target(String id) {
            this.id = id;
        }

        @Override
        public EntityName entityName() {
            return new EntityName("Order", id);
        }

        @Override
        public TypeProtocol protocol() {
            throw new AssertionError("the feed has its own decoder");
        }

        @Override
        public RolloutGuard rollout() {
            return new RolloutGuard();
        }

        @Override
        public Subscriptions subscriptions() {
            return subscriptions;
        }

        @Override
        public CompletableFuture<Cbor> poll(
                EncodedValue query, RequestContext context, WatchKey key, Duration timeout) {
            Poll poll = new Poll(key, new CompletableFuture<>());
            polls.add(poll);
            return poll.reply();
        }
    }

    private static final class Collector implements Flow.Subscriber<Update<Long>> {
        final List<Throwable> failures = new ArrayList<>();
        private final List<Long> values = new ArrayList<>();
        private final long demand;
        Flow.Subscription subscription;

        Collector() {
            this(Long.MAX_VALUE);
        }

        Collector(long demand) {
            this.demand = demand;
        }

        List<Long> values() {
            return values;
        }

        @Override
        public void onSubscribe(Flow.Subscription newSubscription) {
            subscription = newSubscription;
            if (demand > 0) {
                subscription.request(demand);
            }
        }

        @Override
        public void onNext(Update<Long> update) {
            if (update instanceof Update.Item<Long> item) {
                values.add(item.value());
            }
        }

        @Override
        public void onError(Throwable cause) {
            failures.add(cause);
        }

        @Override
        public void onComplete() {
            failures.add(new AssertionError("a subscription never completes"));
        }
    }
}
