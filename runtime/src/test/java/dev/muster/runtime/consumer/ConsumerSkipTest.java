package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeAccess;
import dev.muster.runtime.consumer.ConsumerShare.OffsetState;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

/** Skips events on a real node. All three kinds of consumer fail on a negative amount. */
@Tag("extended")
class ConsumerSkipTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);
    private static final List<String> CONSUMERS = List.of("bills", "mails", "rows");

    @TempDir
    private Path data;

    private final Queue<Long> mailed = new ConcurrentLinkedQueue<>();
    private final SQLiteDataSource database = new SQLiteDataSource();

    @BeforeEach
    void createTable() throws SQLException {
        database.setUrl("jdbc:sqlite:" + data.resolve("rows.db"));
        database.setBusyTimeout(60_000);
        database.setTransactionMode("IMMEDIATE");
        database.setSynchronous("OFF");
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE amounts (cents INTEGER)");
        }
    }

    @Test
    @Tag("real-time")
    void every_kind_of_consumer_skips_only_the_named_event_of_a_batch() {
        try (Node node = shop().start()) {
            CONSUMERS.forEach(name -> join(node.consumer(name).pause()));
            add(node, 1, -2, -4, 8);
            CONSUMERS.forEach(name -> join(node.consumer(name).resume()));

            for (String name : CONSUMERS) {
                EventConsumer consumer = node.consumer(name);
                assertThat(awaitStall(consumer, 2).event()).contains(new EventRef("Order", "o1", 2, "Added"));
                assertThatThrownBy(() -> join(consumer.skip("o1", 3)))
                        .hasCauseInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("[Order|o1#3] is not failing; the failing events are [Order|o1#2]");
                assertThat(join(consumer.skip("o1", 2))).isTrue();
                awaitStall(consumer, 3);
                assertThat(join(consumer.skip("o1", 2))).isFalse();
                assertThat(skippedKeys(consumer)).containsExactly("Order|o1#2");
                assertThat(join(consumer.skip("o1", 3))).isTrue();
            }

            awaitOutput(node, 1L, 8L);
            assertThat(NodeAccess.components(node).feature(Consumers.class).localStalledShares())
                    .isEmpty();
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_skip_of_a_paused_consumer_takes_effect_after_a_restart_and_a_resume() {
        try (Node node = shop().start()) {
            add(node, 1, -2, 4);
            for (String name : CONSUMERS) {
                awaitStall(node.consumer(name), 2);
                join(node.consumer(name).pause());
                assertThat(join(node.consumer(name).skip("o1", 2))).isTrue();
            }
        }

        try (Node node = shop().start()) {
            for (String name : CONSUMERS) {
                assertThat(join(node.consumer(name).status()).isPaused()).isTrue();
                assertThat(skippedKeys(node.consumer(name))).containsExactly("Order|o1#2");
            }
            assertThat(mailed).containsExactly(1L);
            CONSUMERS.forEach(name -> join(node.consumer(name).resume()));

            awaitOutput(node, 1L, 4L);
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_reset_offers_a_skipped_event_again_and_keeps_the_record() {
        try (Node node = shop().start()) {
            EventConsumer mails = node.consumer("mails");
            add(node, -1);
            awaitStall(mails, 1);
            join(mails.skip("o1", 1));

            join(mails.reset());
            assertThatThrownBy(() -> join(mails.skip("o1", 1))).hasMessageContaining("is not failing");
            join(mails.resume());

            awaitStall(mails, 1);
            assertThat(join(mails.skip("o1", 1))).isTrue();
            assertThat(skippedKeys(mails)).containsExactly("Order|o1#1", "Order|o1#1");
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void a_stall_keeps_its_start_while_its_attempts_are_counted() {
        try (Node node = shop().start()) {
            EventConsumer mails = node.consumer("mails");
            add(node, -1);
            StalledShare first = awaitStall(mails, 1);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(NodeAccess.components(node)
                                    .feature(Consumers.class)
                                    .localStalledShares())
                            .anySatisfy(stalled -> {
                                assertThat(stalled.consumer()).isEqualTo("mails");
                                assertThat(stalled.since()).isEqualTo(first.since());
                                assertThat(stalled.attempts()).isGreaterThan(first.attempts());
                            }));
        }
    }

    @Test
    @Tag("slow")
    void skipping_an_event_that_hangs_abandons_it_and_continues_with_the_next() {
        try (Node node = shop().start()) {
            add(node, 1, 2);
            awaitOutput(node, 1L, 2L);
            Queue<Long> calls = new ConcurrentLinkedQueue<>();
            Consumers consumers =
                    new Consumers(List.of(ConsumerDefinition.<Order.Added>forFunction("mails", Order.class, event -> {
                        calls.add(event.sequenceNr());
                        return event.sequenceNr() == 1
                                ? new CompletableFuture<>()
                                : CompletableFuture.completedFuture(null);
                    })));
            consumers.attach(NodeAccess.components(node).services());
            EntityKit<ConsumerShare> share = EntityKit.of(
                    () -> new ConsumerShare(consumers),
                    "mails|Order|" + SimulatedConsumerHost.shareIndexOf("Order|o1"));
            Callable<StatusReport> report =
                    () -> share.ask(new ConsumerShare.GetReport()).reply();
            await().atMost(PATIENCE).pollInSameThread().until(report, unused -> calls.size() == 1);
            share.advance(Duration.ofSeconds(80));

            assertThat(share.ask(new ConsumerShare.Skip("Order|o1#1")).reply()).isTrue();

            await().atMost(PATIENCE)
                    .pollInSameThread()
                    .until(
                            report,
                            latest -> calls.size() > 1
                                    && latest.waitingSince().isEmpty()
                                    && latest.failure().isEmpty());
            assertThat(calls).containsExactly(1L, 2L);
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void every_kind_of_consumer_can_skip_a_gap() {
        try (Node node = shop().start()) {
            CONSUMERS.forEach(name -> join(node.consumer(name).pause()));
            add(node, 100);
            node.entity(Order.class, "o1").await(new Order.Cancel());
            add(node, 1, 2);
        }

        try (Node node = shop().start()) {
            for (String name : CONSUMERS) {
                EventConsumer consumer = node.consumer(name);
                join(consumer.resume());
                EventRef gap = await().atMost(PATIENCE)
                        .until(
                                () -> join(consumer.stalledShares()).stream()
                                        .flatMap(stalled -> stalled.event().stream())
                                        .findFirst(),
                                Optional::isPresent)
                        .orElseThrow();
                assertThat(gap.name()).isEqualTo("(gap)");
                join(consumer.skip(gap.entityId(), gap.sequenceNr()));
            }

            awaitOutput(node, 1L, 2L);
        }
    }

    @Test
    @Tag("real-time")
    void a_share_keeps_only_its_latest_records() {
        OffsetState state = new OffsetState("", 1, false, List.of(), false);

        for (int number = 1; number <= ConsumerShare.MAX_RECORDED_SKIPS + 1; number++) {
            state = state.withSkip(new SkippedEvent(new EventRef("Order", "o1", number, "Added"), Instant.EPOCH, ""));
        }

        assertThat(state.skippedKeys())
                .hasSize(ConsumerShare.MAX_RECORDED_SKIPS)
                .contains("Order|o1#2", "Order|o1#21");
    }

    private Node.Builder shop() {
        return Node.named("shop")
                .port(0)
                .data(data)
                .entity(Order.class, Order::new, PATIENT)
                .entity(Bill.class, Bill::new, PATIENT)
                .consumer("bills", Order.class, (event, to) -> to.send(Bill.class, "all", new Bill.Add(cents(event))))
                .consumer("mails", Order.class, event -> CompletableFuture.completedFuture(mailed.add(cents(event))))
                .consumer("rows", Order.class, Sql.in(database, (event, connection) -> {
                    try (PreparedStatement insert = connection.prepareStatement("INSERT INTO amounts VALUES (?)")) {
                        insert.setLong(1, cents(event));
                        insert.executeUpdate();
                    }
                }));
    }

    private static long cents(EntityEvent<Order.Added> event) {
        if (event.event().cents() < 0) {
            throw new IllegalArgumentException("negative amount");
        }
        return event.event().cents();
    }

    static void add(Node node, long... amounts) {
        for (long cents : amounts) {
            node.entity(Order.class, "o1").await(new Order.Add(cents));
        }
    }

    private static StalledShare awaitStall(EventConsumer consumer, long sequenceNr) {
        return await().atMost(PATIENCE)
                .until(
                        () -> join(consumer.stalledShares()).stream()
                                .filter(stalled -> stalled.event()
                                        .filter(event -> event.sequenceNr() == sequenceNr)
                                        .isPresent())
                                .toList(),
                        found -> !found.isEmpty())
                .get(0);
    }

    private void awaitOutput(Node node, Long first, Long second) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(mailed).containsExactly(first, second);
            assertThat(readRows()).containsExactly(first, second);
            assertThat(node.entity(Bill.class, "all").await(new Bill.Get())).isEqualTo(first + second);
        });
    }

    private List<Long> readRows() throws SQLException {
        List<Long> amounts = new ArrayList<>();
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT cents FROM amounts ORDER BY rowid")) {
            while (rows.next()) {
                amounts.add(rows.getLong(1));
            }
        }
        return amounts;
    }

    private static List<String> skippedKeys(EventConsumer consumer) {
        return join(consumer.skippedEvents()).stream()
                .map(skipped -> skipped.event().key())
                .toList();
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
