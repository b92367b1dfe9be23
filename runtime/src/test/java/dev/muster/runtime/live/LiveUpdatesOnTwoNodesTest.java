package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Topic;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Update;
import dev.muster.sharding.Update.GapReason;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Watches, event feeds and topics on two real nodes. A subscriber on each covers the local and the remote path. */
@Tag("real-time")
@Tag("extended")
class LiveUpdatesOnTwoNodesTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
    private static final AtomicInteger IDS = new AtomicInteger();
    private static final Map<String, AtomicInteger> EVALUATIONS = new ConcurrentHashMap<>();
    private static final Map<String, CompletableFuture<Void>> GATES = new ConcurrentHashMap<>();

    private static Node first;
    private static Node second;

    private final String id = "id-" + IDS.incrementAndGet();
    private final List<Runnable> cancellations = new ArrayList<>();

    @BeforeAll
    static void startNodes(@TempDir Path data) {
        first = builder(data).start();
        second = builder(data).seeds(first.self().node().address()).start();
    }

    private static Node.Builder builder(Path data) {
        return Node.named("live")
                .data(data)
                .shards(4)
                .topics()
                .settings(Map.of("muster.largest-message", "64 KiB"))
                .entity(Tally.class, Tally::new, PATIENT)
                .entity(Register.class, Register::new, PATIENT)
                .entity(Gauge.class, Gauge::new, PATIENT.withRemember(Remember.ENTITIES))
                .entity(Pruned.class, Pruned::new, PATIENT.withSnapshotEvery(5).withKeptEvents(0))
                .entity(Approval.class, Approval::new, PATIENT);
    }

    @AfterAll
    static void stopNodes() {
        second.close();
        first.close();
    }

    @AfterEach
    void cancelSubscriptions() {
        cancellations.forEach(Runnable::run);

        assertThat(Subscriptions.of(first.system()).feeds()).isEmpty();
        assertThat(Subscriptions.of(second.system()).feeds()).isEmpty();
    }

    @Nested
    class Watches {
        @Test
        void a_watch_of_an_event_sourced_entity_gets_the_current_reply_and_then_each_change() {
            add(3);
            List<Recorder<Long>> watchers = watchOnBoth(Tally.class, new Tally.Get());

            add(4);

            eventually(() -> assertThat(watchers)
                    .allSatisfy(watcher -> assertThat(watcher.elements).containsExactly(3L, 7L)));
        }

        @Test
        void a_watch_follows_a_durable_entity_through_its_erasure_and_reuse() {
            List<Recorder<Long>> watchers = watchOnBoth(Register.class, new Register.Get());

            register().await(new Register.Set(5));
            awaitLast(watchers, 5L);
            register().await(new Register.Erase());
            awaitLast(watchers, 0L);
            register().await(new Register.Set(6));

            awaitLast(watchers, 6L);
        }

        @Test
        void a_watch_follows_the_fields_of_a_remembered_entity_that_stores_nothing() {
            List<Recorder<Long>> watchers = watchOnBoth(Gauge.class, new Gauge.Get(0));

            first.entity(Gauge.class, id).await(new Gauge.Set(9));

            awaitLast(watchers, 9L);
        }

        @Test
        void a_watch_follows_the_status_of_a_workflow_from_before_its_start_to_its_end() {
            List<Recorder<WorkflowStatus>> watchers = watchOnBoth(Approval.class, Workflow.status());
            Recorder<WorkflowStatus> watcher = watchers.get(1);

            first.entity(Approval.class, id).await(Workflow.start(new Approval.Plan("trip")));
            eventually(() -> assertThat(last(watcher).phase()).isEqualTo(WorkflowStatus.Phase.WAITING));
            first.entity(Approval.class, id).await(new Approval.Approve());

            eventually(() -> assertThat(last(watcher).isOver()).isTrue());
            assertThat(watcher.elements.get(0).phase()).isEqualTo(WorkflowStatus.Phase.NEW);
        }

        @Test
        void a_write_that_does_not_change_the_reply_sends_nothing() {
            List<Recorder<Long>> watchers = watchOnBoth(Tally.class, new Tally.Get());

            add(0);
            add(0);
            add(1);

            awaitLast(watchers, 1L);
            assertThat(watchers.get(0).elements).containsExactly(0L, 1L);
        }

        @Test
        void the_first_reply_reflects_an_acknowledged_write_although_the_node_already_watches() {
            watchOnBoth(Tally.class, new Tally.Get());

            for (int round = 0; round < 20; round++) {
                long total = add(1);
                assertThat(watchOnBoth(Tally.class, new Tally.Get()))
                        .allSatisfy(watcher -> assertThat(watcher.elements).containsExactly(total));
            }
        }

        @ParameterizedTest
        @CsvSource({
            "write, would write",
            "tell, would send",
            "publish, would send",
            "timer, would send",
            "defer, would defer",
            "null, replied with null",
            "reject, not today"
        })
        void a_query_that_does_more_than_reply_fails_the_watch_and_has_no_effect(String action, String problem) {
            Recorder<Update<Long>> audience = started(second.topic(id, Long.class));

            for (Node node : List.of(first, second)) {
                Recorder<Long> watcher = record(node.entity(Register.class, id).watch(new Register.Do(action)));
                eventually(() -> assertThat(watcher.failure)
                        .isInstanceOf(RequestRejected.class)
                        .hasMessageContaining(problem));
                assertThat(watcher.elements).isEmpty();
            }

            assertThat(register().await(new Register.Get())).isZero();
            register().await(new Register.SetAndPublish(1));
            eventually(() -> assertThat(audience.valuesAndGaps()).containsExactly(1L));
        }

        @Test
        void a_request_without_a_reply_cannot_be_watched() {
            Recorder<Void> watcher = record(register().watch(new Register.Erase()));

            eventually(() -> assertThat(watcher.failure).hasMessageContaining("has no reply"));
        }

        @Test
        void a_query_that_throws_fails_only_its_own_watch_and_does_not_restart_the_entity() {
            first.entity(Gauge.class, id).await(new Gauge.Set(4));
            List<Recorder<Long>> others = watchOnBoth(Gauge.class, new Gauge.Get(0));

            Recorder<Long> watcher = record(second.entity(Gauge.class, id).watch(new Gauge.Crash()));

            eventually(() ->
                    assertThat(watcher.failure).isInstanceOf(EntityFailed.class).hasMessageContaining("on purpose"));
            assertThat(first.entity(Gauge.class, id).await(new Gauge.Get(0))).isEqualTo(4);
            assertThat(others).allSatisfy(other -> assertThat(other.failure).isNull());
        }

        @Test
        void a_watch_survives_the_restart_of_its_entity() {
            List<Recorder<Long>> watchers = watchOnBoth(Register.class, new Register.Get());

            assertThatThrownBy(() -> register().await(new Register.Do("throw"))).isInstanceOf(EntityFailed.class);
            register().once("after the restart").await(new Register.Set(2));

            awaitLast(watchers, 2L);
        }

        @ParameterizedTest
        @CsvSource({"wake", "wakeAndWrite", "wakeAndThrow"})
        void a_waiting_caller_is_not_lost_to_a_watched_query_that_answers_it(String action) {
            CompletableFuture<Long> caller =
                    register().ask(new Register.Do("defer")).toCompletableFuture();
            CompletableFuture<Long> keyed =
                    register().once("wait").ask(new Register.Do("defer")).toCompletableFuture();
            register().await(new Register.Get());

            Recorder<Long> watcher = record(register().watch(new Register.Do(action)));
            eventually(() -> assertThat(watcher.failure).isNotNull());

            eventually(() -> {
                register().await(new Register.Release(42));
                assertThat(caller).isCompletedWithValue(42L);
                assertThat(keyed).isCompletedWithValue(42L);
            });
        }

        @Test
        void a_query_that_blocks_does_not_delay_the_watchers_of_another_entity() {
            CompletableFuture<Void> gate = GATES.computeIfAbsent(id, key -> new CompletableFuture<>());
            Recorder<Long> blocked = record(register().watch(new Register.Do("block")));
            try {
                List<Recorder<Long>> others = watchOnBoth(Tally.class, new Tally.Get());
                awaitLast(others, add(1));
                assertThat(blocked.elements).isEmpty();
            } finally {
                gate.complete(null);
            }

            awaitLast(List.of(blocked), 0L);
        }

        @Test
        void a_reply_above_the_message_limit_fails_the_watch() {
            Recorder<String> watcher = record(second.entity(Gauge.class, id).watch(new Gauge.Pad(70_000)));

            eventually(() -> assertThat(watcher.failure)
                    .isInstanceOf(UnserializableMessage.class)
                    .hasMessageContaining("muster.largest-message"));
        }

        @Test
        void a_change_is_evaluated_once_and_decoded_once_per_node_however_many_subscribe() {
            List<Recorder<Long>> watchers = new ArrayList<>();
            for (int count = 0; count < 200; count++) {
                watchers.add(record(first.entity(Gauge.class, id).watch(new Gauge.Get(0))));
                watchers.add(record(second.entity(Gauge.class, id).watch(new Gauge.Get(0))));
            }
            awaitLast(watchers, 0L);
            EVALUATIONS.get(id).set(0);

            first.entity(Gauge.class, id).await(new Gauge.Set(1_000_000));

            awaitLast(watchers, 1_000_000L);
            assertThat(EVALUATIONS.get(id)).hasValue(1);
            for (int index = 2; index < watchers.size(); index++) {
                assertThat(last(watchers.get(index))).isSameAs(last(watchers.get(index % 2)));
            }
        }

        @Test
        @Tag("slow")
        void a_query_beyond_the_limit_of_an_entity_waits_until_others_are_canceled() {
            EntityRef<Gauge> gauge = second.entity(Gauge.class, id);
            List<Recorder<Long>> admitted = new ArrayList<>();
            for (int offset = 0; offset < 1000; offset++) {
                admitted.add(record(gauge.watch(new Gauge.Get(offset))));
            }
            eventually(() -> assertThat(admitted).allMatch(watcher -> !watcher.elements.isEmpty()));

            Recorder<Long> excess = record(gauge.watch(new Gauge.Get(1000)));
            eventually(() -> assertThat(Subscriptions.of(second.system()).feeds())
                    .anyMatch(feed -> feed.lastFailure().contains("1000 different queries")));
            admitted.forEach(watcher -> watcher.subscription.cancel());

            awaitLast(List.of(excess), 1000L);
        }
    }

    @Nested
    class Subscribers {
        @Test
        void a_slow_watcher_skips_to_the_newest_reply() {
            Recorder<Long> slow = record(second.entity(Tally.class, id).watch(new Tally.Get()), 1);
            awaitLast(List.of(slow), 0L);
            List<Recorder<Long>> fast = watchOnBoth(Tally.class, new Tally.Get());
            add(1);
            awaitLast(fast, add(1));

            slow.subscription.request(5);

            eventually(() -> assertThat(slow.elements).containsExactly(0L, 2L));
        }

        @Test
        void subscribers_that_block_delay_neither_the_entity_nor_other_subscribers() {
            CompletableFuture<Void> gate = new CompletableFuture<>();
            AtomicInteger blocked = new AtomicInteger();
            try {
                for (int count = 0; count < 20; count++) {
                    subscribe(second.entity(Tally.class, id).watch(new Tally.Get()), 1, (subscription, total) -> {
                        blocked.incrementAndGet();
                        gate.join();
                    });
                }
                eventually(() -> assertThat(blocked).hasValue(20));

                List<Recorder<Long>> others = watchOnBoth(Tally.class, new Tally.Get());
                awaitLast(others, add(1));
            } finally {
                gate.complete(null);
            }
        }

        @Test
        void a_subscriber_that_throws_is_canceled_and_the_others_continue() {
            List<Recorder<Long>> others = watchOnBoth(Tally.class, new Tally.Get());

            subscribe(second.entity(Tally.class, id).watch(new Tally.Get()), 9, (subscription, total) -> {
                throw new AssertionError("on purpose");
            });

            eventually(() -> assertThat(Subscriptions.of(second.system()).feeds())
                    .extracting(Subscriptions.FeedInfo::subscribers)
                    .containsExactly(1));
            awaitLast(others, add(1));
        }

        @Test
        void a_subscriber_gets_no_more_than_it_has_requested() {
            addMany(10);
            Recorder<Update<Tally.Reached>> limited =
                    record(second.eventsOf(Tally.class, id).after(0), 3);
            Recorder<Update<Tally.Reached>> unlimited =
                    record(second.eventsOf(Tally.class, id).after(0));

            eventually(() -> assertThat(unlimited.elements).hasSize(10));

            eventually(() -> assertThat(limited.valuesAndGaps()).isEqualTo(totals(1, 3)));
        }

        @ParameterizedTest
        @CsvSource({"0", "-1"})
        void a_request_that_is_not_positive_fails_the_subscription(long count) {
            Recorder<Long> watcher = record(register().watch(new Register.Get()), 0);

            watcher.subscription.request(count);

            eventually(() -> assertThat(watcher.failure)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("3.9"));
        }

        @Test
        void demand_beyond_the_largest_long_is_unlimited() {
            Recorder<Long> watcher = record(second.entity(Tally.class, id).watch(new Tally.Get()));

            watcher.subscription.request(Long.MAX_VALUE);
            watcher.subscription.request(2);

            awaitLast(List.of(watcher), add(1));
        }

        @Test
        void a_null_subscriber_is_refused() {
            assertThatThrownBy(() -> register().watch(new Register.Get()).subscribe(null))
                    .isInstanceOf(NullPointerException.class);
        }

        @Test
        void a_request_inside_on_next_does_not_reenter_the_subscriber() {
            addMany(300);
            AtomicInteger depth = new AtomicInteger();
            AtomicInteger maxDepth = new AtomicInteger();
            AtomicInteger received = new AtomicInteger();

            subscribe(second.eventsOf(Tally.class, id).after(0), 1, (subscription, update) -> {
                maxDepth.accumulateAndGet(depth.incrementAndGet(), Math::max);
                subscription.request(1);
                depth.decrementAndGet();
                received.incrementAndGet();
            });

            eventually(() -> assertThat(received).hasValue(300));
            assertThat(maxDepth).hasValue(1);
        }

        @Test
        @Tag("slow")
        void a_canceled_subscriber_can_be_garbage_collected() {
            watchOnBoth(Tally.class, new Tally.Get());
            List<Recorder<Long>> strong = new ArrayList<>();
            strong.add(started(second.entity(Tally.class, id).watch(new Tally.Get())));
            WeakReference<Recorder<Long>> weak = new WeakReference<>(strong.get(0));

            strong.remove(0).subscription.cancel();

            eventually(() -> {
                System.gc();
                assertThat(weak.get()).isNull();
            });
        }

        @Test
        void followers_that_come_and_go_during_writes_each_get_consecutive_events() {
            List<Recorder<Update<Tally.Reached>>> followers = new ArrayList<>();
            List<Long> starts = new ArrayList<>();
            for (int round = 0; round < 60; round++) {
                long total = add(1);
                Node node = round % 2 == 0 ? first : second;
                CompletionStage<Long> concurrent = node.entity(Tally.class, id).ask(new Tally.Add(1));
                record(node.eventsOf(Tally.class, id)).subscription.cancel();
                long start = ThreadLocalRandom.current().nextLong(total + 1);
                starts.add(start);
                followers.add(record(node.eventsOf(Tally.class, id).after(start), 1 + round % 3));
                followers.get(round / 2).subscription.request(7);
                join(concurrent);
            }

            followers.forEach(follower -> follower.subscription.request(Long.MAX_VALUE));

            eventually(() -> {
                for (int index = 0; index < followers.size(); index++) {
                    assertThat(followers.get(index).valuesAndGaps()).isEqualTo(totals(starts.get(index) + 1, 120));
                }
            });
        }
    }

    @Nested
    class Events {
        @Test
        void a_follower_catches_up_from_the_store_and_continues_with_live_events() {
            addMany(5);
            Recorder<Update<Tally.Reached>> one =
                    record(first.eventsOf(Tally.class, id).after(0));
            Recorder<Update<Tally.Reached>> other =
                    record(second.eventsOf(Tally.class, id).after(2));

            addMany(5);

            eventually(() -> assertThat(one.valuesAndGaps()).isEqualTo(totals(1, 10)));
            eventually(() -> assertThat(other.valuesAndGaps()).isEqualTo(totals(3, 10)));
        }

        @Test
        void a_follower_from_now_starts_at_the_last_acknowledged_event() {
            addMany(2);
            Recorder<Update<Tally.Reached>> follower = started(second.eventsOf(Tally.class, id));

            add(1);

            eventually(() -> assertThat(follower.elements)
                    .containsExactly(
                            new Update.Started<>(new FeedPosition(0, 2)),
                            new Update.Item<>(new FeedPosition(0, 3), new Tally.Reached(3))));
        }

        @Test
        void the_stored_replies_of_idempotent_requests_are_neither_items_nor_gaps() {
            Recorder<Update<Tally.Reached>> live = started(first.eventsOf(Tally.class, id));
            for (int count = 0; count < 3; count++) {
                first.entity(Tally.class, id).once("key-" + count).await(new Tally.Add(1));
            }

            Recorder<Update<Tally.Reached>> late =
                    record(second.eventsOf(Tally.class, id).after(0));

            eventually(() -> assertThat(live.valuesAndGaps()).isEqualTo(totals(1, 3)));
            eventually(() -> assertThat(late.valuesAndGaps()).isEqualTo(totals(1, 3)));
        }

        @Test
        void an_erasure_is_a_gap_before_the_events_of_the_next_entity_with_the_id() {
            Recorder<Update<Tally.Reached>> follower = started(second.eventsOf(Tally.class, id));
            add(5);
            eventually(() -> assertThat(follower.valuesAndGaps()).hasSize(1));

            first.entity(Tally.class, id).await(new Tally.Erase());
            eventually(() -> assertThat(follower.valuesAndGaps()).endsWith(GapReason.ERASED));
            add(1);

            eventually(() -> assertThat(follower.valuesAndGaps())
                    .containsExactly(new Tally.Reached(5), GapReason.ERASED, new Tally.Reached(1)));
        }

        @Test
        void a_follower_gets_no_event_of_an_erased_entity_from_the_memory_of_its_node() {
            Recorder<Update<Tally.Reached>> stalled = record(second.eventsOf(Tally.class, id), 1);
            Recorder<Update<Tally.Reached>> live = started(second.eventsOf(Tally.class, id));
            add(5);
            eventually(() -> assertThat(live.valuesAndGaps()).hasSize(1));
            first.entity(Tally.class, id).await(new Tally.Erase());
            eventually(() -> assertThat(live.valuesAndGaps()).endsWith(GapReason.ERASED));

            Recorder<Update<Tally.Reached>> late =
                    record(second.eventsOf(Tally.class, id).after(0));

            eventually(() -> assertThat(late.valuesAndGaps()).endsWith(GapReason.ERASED));
            assertThat(late.valuesAndGaps()).hasSize(1);
            assertThat(stalled.valuesAndGaps()).isEmpty();
        }

        @Test
        void events_that_were_deleted_after_a_snapshot_are_one_gap() {
            for (int count = 0; count < 7; count++) {
                first.entity(Pruned.class, id).await(new Pruned.Next());
            }

            eventually(() -> {
                Recorder<Update<Tally.Reached>> follower =
                        record(second.eventsOf(Pruned.class, id).after(0));
                eventually(() -> assertThat(follower.valuesAndGaps()).endsWith(new Tally.Reached(7)));
                assertThat(follower.valuesAndGaps())
                        .containsExactly(GapReason.DELETED, new Tally.Reached(6), new Tally.Reached(7));
            });
        }

        @ParameterizedTest
        @CsvSource({"99", "3fa9-1"})
        void an_unknown_position_is_a_gap_and_continues_from_now(String position) {
            addMany(2);
            Recorder<Update<Tally.Reached>> follower =
                    record(second.eventsOf(Tally.class, id).after(FeedPosition.parse(position)));
            eventually(() -> assertThat(follower.elements).isNotEmpty());

            add(1);

            eventually(() -> assertThat(follower.valuesAndGaps())
                    .containsExactly(GapReason.UNKNOWN_POSITION, new Tally.Reached(3)));
        }
    }

    @Nested
    class Topics {
        @Test
        void subscribers_on_all_nodes_get_the_messages_of_concurrent_publishers_in_one_order() {
            Recorder<Update<Long>> one = started(first.topic(id, Long.class));
            Recorder<Update<Long>> other = started(second.topic(id, Long.class));

            CompletableFuture<Void> negatives = CompletableFuture.runAsync(() -> publish(second, -200, -1));
            publish(first, 1, 200);
            negatives.join();

            eventually(() -> assertThat(one.valuesAndGaps()).hasSize(400).isEqualTo(other.valuesAndGaps()));
            assertThat(one.valuesAndGaps()).containsSubsequence(numbers(1, 200)).containsSubsequence(numbers(-200, -1));
        }

        @Test
        void a_subscriber_resumes_on_another_node_without_a_gap() {
            Recorder<Update<Long>> before = record(first.topic(id, Long.class), 3);
            eventually(() -> assertThat(before.elements).hasSize(1));
            publish(first, 1, 5);
            eventually(() -> assertThat(before.elements).hasSize(3));
            before.subscription.cancel();

            FeedPosition position = FeedPosition.parse(last(before).position().toString());
            Recorder<Update<Long>> after = record(second.topic(id, Long.class).after(position));

            eventually(() -> assertThat(after.valuesAndGaps()).isEqualTo(numbers(3, 5)));
        }

        @Test
        void a_position_from_an_earlier_owner_is_a_gap_before_the_retained_messages() {
            publish(first, 1, 2);

            Recorder<Update<Long>> subscriber =
                    record(second.topic(id, Long.class).after(new FeedPosition(2, 1)));

            eventually(() -> assertThat(subscriber.valuesAndGaps()).containsExactly(GapReason.OWNER_CHANGED, 1L, 2L));
        }

        @Test
        void a_subscriber_further_behind_than_four_mebibytes_gets_a_gap_and_then_the_rest() {
            Topic<String> topic = second.topic(id, String.class);
            Recorder<Update<String>> slow = record(topic, 1);
            eventually(() -> assertThat(slow.elements).hasSize(1));
            Recorder<Update<String>> fast = started(topic);
            for (int number = 1; number <= 100; number++) {
                join(topic.publish("x".repeat(60_000)));
            }
            eventually(() -> assertThat(last(fast).position().sequenceNr()).isEqualTo(100));

            slow.subscription.request(Long.MAX_VALUE);

            eventually(() -> assertThat(last(slow).position().sequenceNr()).isEqualTo(100));
            assertThat(slow.valuesAndGaps().get(0)).isEqualTo(GapReason.FELL_BEHIND);
            assertThat(slow.valuesAndGaps().size()).isEqualTo(1 + (4 << 20) / 60_003);
        }

        @Test
        void a_message_of_another_type_is_a_gap_and_the_subscription_continues() {
            Recorder<Update<Long>> numbers = started(second.topic(id, Long.class));
            Recorder<Update<String>> texts = started(second.topic(id, String.class));

            join(first.topic(id, String.class).publish("one"));
            publish(first, 2, 2);

            eventually(() -> assertThat(numbers.valuesAndGaps()).containsExactly(GapReason.UNREADABLE, 2L));
            eventually(() -> assertThat(texts.valuesAndGaps()).containsExactly("one", GapReason.UNREADABLE));
        }

        @Test
        void messages_that_together_exceed_the_message_limit_reach_both_nodes() {
            for (int count = 0; count < 5; count++) {
                join(first.topic(id, String.class).publish("x".repeat(60_000)));
            }

            for (Node node : List.of(first, second)) {
                Recorder<Update<String>> subscriber =
                        record(node.topic(id, String.class).after(FeedPosition.START));
                eventually(() -> assertThat(subscriber.valuesAndGaps().size()).isEqualTo(5));
            }
        }

        @Test
        void publishing_more_than_a_mebibyte_throws() {
            assertThatThrownBy(() -> first.topic(id, String.class).publish("x".repeat(1 << 20)))
                    .isInstanceOf(UnserializableMessage.class)
                    .hasMessageContaining("limit of 1048576");
        }

        @Test
        void publishing_more_than_the_message_limit_fails_on_either_node() {
            for (Node node : List.of(first, second)) {
                CompletionStage<Void> published = node.topic(id, String.class).publish("x".repeat(70_000));

                assertThatThrownBy(() -> join(published))
                        .hasCauseInstanceOf(UnserializableMessage.class)
                        .hasMessageContaining("muster.largest-message");
            }
        }

        @Test
        void a_handler_that_fails_before_its_commit_publishes_nothing() {
            Recorder<Update<Long>> subscriber = started(second.topic(id, Long.class));

            assertThatThrownBy(() -> register().await(new Register.SetAndPublish(-1)))
                    .isInstanceOf(EntityFailed.class);
            register().once("after the restart").await(new Register.SetAndPublish(2));

            eventually(() -> assertThat(subscriber.valuesAndGaps()).containsExactly(2L));
        }
    }

    private EntityRef<Register> register() {
        return first.entity(Register.class, id);
    }

    private long add(long by) {
        return first.entity(Tally.class, id).await(new Tally.Add(by));
    }

    private void addMany(int count) {
        Stream.generate(() -> first.entity(Tally.class, id).ask(new Tally.Add(1)))
                .limit(count)
                .toList()
                .forEach(LiveUpdatesOnTwoNodesTest::join);
    }

    private void publish(Node node, long from, long to) {
        LongStream.rangeClosed(from, to)
                .mapToObj(node.topic(id, Long.class)::publish)
                .toList()
                .forEach(LiveUpdatesOnTwoNodesTest::join);
    }

    private static void join(CompletionStage<?> stage) {
        stage.toCompletableFuture().join();
    }

    private static List<Object> totals(long from, long to) {
        return LongStream.rangeClosed(from, to)
                .<Object>mapToObj(Tally.Reached::new)
                .toList();
    }

    private static List<Object> numbers(long from, long to) {
        return LongStream.rangeClosed(from, to).<Object>mapToObj(Long::valueOf).toList();
    }

    private <T> Recorder<T> record(Flow.Publisher<T> publisher) {
        return record(publisher, Long.MAX_VALUE);
    }

    private <T> Recorder<T> record(Flow.Publisher<T> publisher, long demand) {
        Recorder<T> recorder = Recorder.of(publisher, demand);
        cancellations.add(recorder.subscription::cancel);
        return recorder;
    }

    /** Subscribes and waits for the first element. */
    private <T> Recorder<T> started(Flow.Publisher<T> publisher) {
        Recorder<T> recorder = record(publisher);
        eventually(() -> assertThat(recorder.elements)
                .as("failure: %s", recorder.failure)
                .isNotEmpty());
        return recorder;
    }

    private <E extends Entity<E>, R> List<Recorder<R>> watchOnBoth(Class<E> type, Request<E, R> query) {
        return List.of(
                started(first.entity(type, id).watch(query)),
                started(second.entity(type, id).watch(query)));
    }

    private <T> void subscribe(Flow.Publisher<T> publisher, long demand, BiConsumer<Flow.Subscription, T> action) {
        publisher.subscribe(new Flow.Subscriber<T>() {
            private Flow.Subscription subscription;

            @Override
            public void onSubscribe(Flow.Subscription newSubscription) {
                subscription = newSubscription;
                cancellations.add(subscription::cancel);
                subscription.request(demand);
            }

            @Override
            public void onNext(T element) {
                action.accept(subscription, element);
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onComplete() {}
        });
    }

    private static <T> T last(Recorder<T> recorder) {
        assertThat(recorder.failure).isNull();
        assertThat(recorder.elements.size()).isPositive();
        return recorder.elements.get(recorder.elements.size() - 1);
    }

    private static void awaitLast(List<Recorder<Long>> recorders, long expected) {
        eventually(
                () -> recorders.forEach(recorder -> assertThat(last(recorder)).isEqualTo(expected)));
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(assertion);
    }

    static final class Register extends DurableEntity<Register, Long> {
        record Get() implements Request<Register, Long> {}

        record Set(long value) implements Request<Register, Void> {}

        record SetAndPublish(long value) implements Request<Register, Void> {}

        record Erase() implements Request<Register, Void> {}

        record Release(long value) implements Request<Register, Void> {}

        record Do(String action) implements Request<Register, Long> {}

        private final Waiting<Long> callers = new Waiting<>();

        Register() {
            super(0L);
            on(Register.Get.class, get -> reply(state()));
            on(Register.Set.class, set -> save(set.value()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
            on(SetAndPublish.class, set -> {
                publish(set.value());
                return set.value() < 0 ? crash() : save(set.value()).thenDone();
            });
            on(Release.class, release -> {
                callers.replyAll(release.value());
                return done();
            });
            on(Do.class, request -> {
                switch (request.action()) {
                    case "tell" -> self().tell(new Register.Set(7));
                    case "publish" -> publish(7);
                    case "timer" -> timers().after("set", Duration.ofMillis(1), new Register.Set(7));
                    case "block" -> GATES.get(id()).join();
                    case "wake", "wakeAndWrite", "wakeAndThrow" -> callers.replyAll(7L);
                    default -> {}
                }
                return switch (request.action()) {
                    case "write", "wakeAndWrite" -> save(7L).thenReply(value -> value);
                    case "defer" -> replyLater(callers);
                    case "null" -> reply(null);
                    case "reject" -> reject("not today");
                    case "throw", "wakeAndThrow" -> crash();
                    default -> reply(state());
                };
            });
        }

        private void publish(long value) {
            CompletionStage<?> unused = topic(id(), Long.class).publish(value);
        }
    }

    private static <R> Effect<R> crash() {
        throw new IllegalStateException("on purpose");
    }

    static final class Gauge extends Entity<Gauge> {
        record Get(long offset) implements Request<Gauge, Long> {}

        record Set(long value) implements Request<Gauge, Void> {}

        record Pad(int length) implements Request<Gauge, String> {}

        record Crash() implements Request<Gauge, Long> {}

        private long value;

        Gauge() {
            on(Gauge.Get.class, get -> {
                EVALUATIONS.computeIfAbsent(id(), key -> new AtomicInteger()).incrementAndGet();
                return reply(value + get.offset());
            });
            on(Gauge.Set.class, set -> {
                value = set.value();
                return done();
            });
            on(Pad.class, pad -> reply("x".repeat(pad.length())));
            on(Crash.class, request -> crash());
        }
    }

    static final class Pruned extends EventSourcedEntity<Pruned, Long, Tally.Reached> {
        record Next() implements Request<Pruned, Void> {}

        Pruned() {
            super(0L);
            on(Next.class, next -> persist(new Tally.Reached(state() + 1)).thenDone());
        }

        @Override
        protected Long apply(Long total, Tally.Reached event) {
            return event.total();
        }
    }

    static final class Approval extends Workflow<Approval, Approval.Plan> {
        record Plan(String subject) {}

        record Approve() implements Request<Approval, Void> {}

        Approval() {
            waitFor("approval", Approve.class);
        }
    }
}
