package dev.muster.runtime.consumer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.NodeAccess;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

/** Tests consumers that are paused, reset, moved and upgraded while their functions block or fail. */
@Tag("real-time")
@Tag("slow")
class ConsumerIsolationTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    @TempDir
    private Path data;

    private final Queue<String> keys = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

    @Test
    void consecutive_ids_occupy_all_shares_and_blocking_them_delays_no_other_consumer() {
        Set<String> blocked = ConcurrentHashMap.newKeySet();
        try (Node node = builder()
                .consumer("mails", Order.class, event -> {
                    blocked.add(Thread.currentThread().getName());
                    return completedFuture(gate.join());
                })
                .consumer("index", Order.class, event -> completedFuture(keys.add(event.key())))
                .start()) {
            addToOrders(node, 100);
            until(() -> blocked.size() == ShareId.SHARE_COUNT);

            add(node, "late");

            until(() -> keys.size() == 101);
            assertThat(blocked).allMatch(name -> name.startsWith("muster-consumer-mails-"));
            gate.complete(true);
        }
    }

    @Test
    void pause_completes_after_the_event_in_progress_and_resume_continues_with_the_next() {
        try (Node node = gatedAt(3).start()) {
            EventConsumer mails = node.consumer("mails");
            get(mails.pause());
            IntStream.range(0, 20).forEach(i -> add(node, "o1"));
            get(mails.resume());
            until(() -> keys.size() == 3);

            CompletionStage<Void> pause = mails.pause();
            get(mails.status()); // Every share has received the pause by now.
            assertThat(pause).isNotDone();
            gate.complete(true);
            get(pause);

            assertThat(keys).hasSize(3);
            get(mails.resume());
            until(() -> keys.size() >= 20);
            assertThat(keys).containsExactlyElementsOf(keysOfFirstOrder(20));
        }
    }

    @Test
    void a_graceful_stop_waits_for_the_event_in_progress_and_repeats_nothing() {
        try (Node node = builder().start()) {
            IntStream.range(0, 20).forEach(i -> add(node, "o1"));
        }
        Node first = gatedAt(3).start();
        until(() -> keys.size() == 3);

        CompletableFuture<Void> stop = CompletableFuture.runAsync(first::close);
        await().during(Duration.ofSeconds(1)).atMost(PATIENCE).until(() -> !stop.isDone());
        gate.complete(true);
        get(stop);

        try (Node node = gatedAt(3).start()) {
            until(() -> keys.size() >= 20);
            assertThat(keys).containsExactlyElementsOf(keysOfFirstOrder(20));
            assertThat(failures(node, "mails")).isEmpty();
        }
    }

    @Test
    void a_graceful_stop_abandons_an_event_at_the_stop_deadline() {
        try (Node node = gatedAt(1).start()) {
            add(node, "o1");
            until(() -> keys.size() == 1);
        }

        try (Node node = gatedAt(1).start()) {
            until(() -> keys.size() == 2);
            assertThat(keys).containsOnly("Order|o1#1");
            assertThat(failures(node, "mails")).isEmpty();
        }
    }

    @Test
    void a_reset_waits_until_the_messages_of_the_previous_run_are_handled() {
        AtomicBoolean isOpen = new AtomicBoolean();
        try (Node node = builder()
                .entity(
                        Door.class,
                        () -> new Door(isOpen),
                        PATIENT.withRestartBackoff(Duration.ofMillis(10), Duration.ofMillis(20)))
                .consumer("doors", Order.class, (event, to) -> {
                    to.send(Door.class, event.entityId(), new Door.Enter());
                    keys.add(event.key());
                })
                .start()) {
            addToOrders(node, 3);
            until(() -> keys.size() == 3);
            get(node.consumer("doors").pause());

            CompletionStage<Void> reset = node.consumer("doors").reset();
            assertThatIllegalStateException()
                    .isThrownBy(() -> new DeliveryBarrier(
                                    NodeAccess.components(node).services(),
                                    "doors|Order",
                                    Duration.ofMillis(300),
                                    false,
                                    () -> {})
                            .awaitAllDelivered())
                    .withMessageContainingAll("was not reset", "Door [order-");
            assertThat(reset).isNotDone();
            isOpen.set(true);
            get(reset);

            for (int order = 0; order < 3; order++) {
                assertThat(node.entity(Door.class, "order-" + order).await(new Door.Count()))
                        .isEqualTo(1);
            }
        }
    }

    @Test
    void an_existing_consumer_keeps_its_offsets_and_switches_to_stripes_on_reset() {
        AtomicInteger calls = new AtomicInteger();
        try (Node node = billing(calls).start()) {
            get(node.consumer("bills").pause());
            NodeAccess.components(node).feature(Consumers.class).attach(RangesHost.of(node));
            get(node.consumer("bills").reset());
            get(node.consumer("bills").resume());
            addToOrders(node, 30);
            until(() -> bill(node) == 30);
        }

        try (Node node = billing(calls).start()) {
            IntStream.range(0, 30).forEach(i -> add(node, "another " + i * 7919));
            until(() -> bill(node) == 60);
            assertThat(calls).hasValue(60);
            assertThat(votes(node)).containsOnly(LayoutElection.Vote.RANGES);

            get(node.consumer("bills").reset());
            get(node.consumer("bills").resume());

            until(() -> bill(node) == 120);
            until(() -> Set.copyOf(votes(node)).equals(Set.of(LayoutElection.Vote.STRIPES)));
            assertThat(calls).hasValue(120);
        }
    }

    @Test
    void the_status_of_idle_shares_clears_when_their_database_is_back() {
        AtomicBoolean isDown = new AtomicBoolean(true);
        SQLiteDataSource database = new SQLiteDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                if (isDown.get()) {
                    throw new SQLException("connection refused");
                }
                return super.getConnection();
            }
        };
        database.setUrl("jdbc:sqlite:" + data.resolve("view.db"));
        database.setBusyTimeout(30_000);
        try (Node node = builder()
                .consumer("view", Order.class, Sql.in(database, (event, connection) -> {}))
                .start()) {
            until(() -> failures(node, "view").size() == ShareId.SHARE_COUNT);

            isDown.set(false);

            until(() -> failures(node, "view").isEmpty());
        }
    }

    @Test
    void every_failure_of_user_code_is_counted_and_reported_with_its_event_key() {
        try (Node node = builder()
                .consumer("error", Order.class, event -> {
                    throw new NoClassDefFoundError("\uD83D" + "x".repeat(20 << 20));
                })
                .consumer("unprintable", Order.class, event -> {
                    throw new Unprintable();
                })
                .consumer(
                        "oversized",
                        Order.class,
                        (event, to) -> to.send(Bill.class, "all", new Bill.Note("x".repeat(17 << 20))))
                .start()) {
            add(node, "o1");

            Map.of("error", "NoClassDefFoundError", "unprintable", "Unprintable", "oversized", "bytes")
                    .forEach((name, cause) -> {
                        until(() -> !failures(node, name).isEmpty());
                        assertThat(failures(node, name))
                                .singleElement()
                                .asString()
                                .contains("[Order|o1#1]", cause)
                                .hasSizeLessThan(1200);
                    });
            assertThat(node.metrics())
                    .filteredOn(metric -> metric.name().equals("muster_consumer_failures_total"))
                    .singleElement()
                    .satisfies(metric ->
                            assertThat(metric.values().values()).hasSize(3).allMatch(count -> count > 0));
        }
    }

    @Test
    void a_share_stalls_exactly_at_an_event_that_cannot_be_decoded() {
        try (Node node = builder()
                .entity(Meter.class, Meter::new, PATIENT)
                .consumer("readings", Meter.class, event -> completedFuture(keys.add(event.key())))
                .start()) {
            node.entity(Meter.class, "m").await(new Meter.Take(List.of(1, 2, Meter.UNREADABLE, 4)));

            until(() -> !failures(node, "readings").isEmpty());

            assertThat(failures(node, "readings")).singleElement().asString().contains("[Meter|m#3]");
            assertThat(keys).containsExactly("Meter|m#1", "Meter|m#2");
        }
    }

    @Test
    void erasing_an_entity_with_stored_replies_causes_no_gap_for_an_up_to_date_consumer() {
        try (Node node = gatedAt(0).start()) {
            node.entity(Order.class, "o1").once("key").await(new Order.Add(1));
            until(() -> keys.size() == 1);
            node.entity(Order.class, "o1").await(new Order.Cancel());
        }

        try (Node node = gatedAt(0).start()) {
            add(node, "o1");

            until(() -> keys.size() >= 2);
            assertThat(keys).containsExactly("Order|o1#1", "Order|o1#1048577");
        }
    }

    private Node.Builder builder() {
        return Node.named("demo")
                .data(data)
                .shards(8)
                .entity(Order.class, Order::new, PATIENT)
                .entity(Bill.class, Bill::new, PATIENT);
    }

    /** Adds a consumer whose call with the given number (counted from 1) does not complete until {@code gate} does. */
    private Node.Builder gatedAt(int call) {
        return builder().consumer("mails", Order.class, event -> {
            keys.add(event.key());
            return keys.size() == call ? gate : completedFuture(true);
        });
    }

    private Node.Builder billing(AtomicInteger calls) {
        return builder().consumer("bills", Order.class, (event, to) -> {
            calls.incrementAndGet();
            to.send(Bill.class, "all", new Bill.Add(event.event().cents()));
        });
    }

    private static long bill(Node node) {
        return node.entity(Bill.class, "all").await(new Bill.Get());
    }

    private static List<LayoutElection.Vote> votes(Node node) {
        return IntStream.range(0, ShareId.SHARE_COUNT)
                .mapToObj(share ->
                        node.entity(ConsumerShare.class, "bills|Order|" + share).await(new ConsumerShare.GetVote()))
                .toList();
    }

    private static List<String> keysOfFirstOrder(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> "Order|o1#" + number)
                .toList();
    }

    private static void add(Node node, String order) {
        node.entity(Order.class, order).await(new Order.Add(1));
    }

    private static void addToOrders(Node node, int count) {
        IntStream.range(0, count)
                .mapToObj(order -> node.entity(Order.class, "order-" + order).ask(new Order.Add(1)))
                .toList()
                .forEach(ConsumerIsolationTest::get);
    }

    private static Collection<String> failures(Node node, String consumer) {
        return get(node.consumer(consumer).status()).failures().values();
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(condition);
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static final class Unprintable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException("no message");
        }
    }

    /** Throws on every {@code Enter} message until {@code isOpen} is set. */
    static final class Door extends DurableEntity<Door, Integer> {
        record Enter() implements Request<Door, Void> {}

        record Count() implements Request<Door, Integer> {}

        Door(AtomicBoolean isOpen) {
            super(0);
            on(Count.class, count -> reply(state()));
            on(Enter.class, enter -> {
                if (!isOpen.get()) {
                    throw new IllegalStateException("closed");
                }
                return save(state() + 1).thenDone();
            });
        }
    }

    /** Its event with the value {@code UNREADABLE} can be stored, but fails to decode on a consumer's thread. */
    static final class Meter extends EventSourcedEntity<Meter, Integer, Meter.Reading> {
        static final int UNREADABLE = -1;

        record Take(List<Integer> values) implements Request<Meter, Void> {}

        record Reading(int value) {
            Reading {
                if (value == UNREADABLE && Thread.currentThread().getName().startsWith("muster-consumer-")) {
                    throw new ExceptionInInitializerError("no unit table");
                }
            }
        }

        Meter() {
            super(0);
            on(
                    Take.class,
                    take -> persist(take.values().stream().map(Reading::new).toArray(Reading[]::new))
                            .thenDone());
        }

        @Override
        protected Integer apply(Integer count, Reading reading) {
            return count + 1;
        }
    }
}
