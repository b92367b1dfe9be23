package dev.muster.runtime.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.bridge.OverdueMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A source takes each record once and in order on real nodes, while they join, leave and restart. */
@Tag("extended")
class SourceNodesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int KEYS = 100;
    private static final int ROUNDS_PER_PHASE = 10;

    private final TestLog log = new TestLog(4);
    private final Set<String> deadLetters = ConcurrentHashMap.newKeySet();
    private int rounds;

    @TempDir
    private Path data;

    /** Counts the numbers that arrive in sequence, and stays negative after any other. */
    public static final class Counter extends EventSourcedEntity<Counter, Integer, Counter.Next> {
        public record Next(int number) implements Request<Counter, Void> {}

        public record Get() implements Request<Counter, Integer> {}

        Counter() {
            super(0);
            checkRequests((request, context) -> {
                if (request.equals(new Next(Integer.MAX_VALUE))) {
                    throw new RequestRejected("not allowed");
                }
            });
            on(
                    Next.class,
                    next -> next.number() < 0
                            ? reject("negative")
                            : persist(next).thenDone());
            onQuery(Get.class, get -> reply(state()));
        }

        @Override
        protected Integer apply(Integer count, Next next) {
            return next.number() == count ? count + 1 : -1;
        }
    }

    @Test
    void on_sqlite() {
        run(builder -> builder);
    }

    @Test
    void on_postgresql() {
        String url = PostgresqlServer.shared().createDatabase();

        run(builder -> builder.postgresql(url));
    }

    @Test
    @Tag("slow")
    void on_cassandra() throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        Map<String, Object> keyspace = Map.of(
                "muster.persistence.cassandra.schema",
                "created",
                "muster.persistence.cassandra.keyspace",
                "source_" + UUID.randomUUID().toString().substring(0, 8));
        String address = SharedCassandraServer.findOrStart().address();
        Map<String, Object> driver = Map.of(
                "datastax-java-driver.basic.contact-points",
                List.of(address),
                "datastax-java-driver.basic.load-balancing-policy.local-datacenter",
                CassandraServer.DATACENTER);
        // A busy server may take longer than the timeout to create a table.
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> CassandraStore.check(ConfigFactory.parseMap(keyspace)
                        .withFallback(ConfigFactory.parseMap(driver))
                        .withFallback(ConfigFactory.load())));

        run(builder -> builder.cassandra(CassandraServer.DATACENTER, address).settings(keyspace));
    }

    @Test
    void a_store_that_is_set_back_gets_exactly_the_lost_records_again(@TempDir Path backup) throws IOException {
        appendPhase();
        try (Node node = builder().start()) {
            awaitCounters(node);
        }
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, backup.resolve(data.relativize(file)));
            }
        }
        appendPhase();
        try (Node node = builder().start()) {
            awaitCounters(node);
        }

        try (Node restored = builder().data(backup).start()) {
            awaitCounters(restored);
        }
    }

    @Test
    void a_source_continues_after_a_release_without_it() {
        try (Node node = builder().start()) {
            awaitCaughtUp(node);
        }
        withoutSource().start().close();
        appendPhase();

        try (Node node = builder().start()) {
            awaitCounters(node);
        }
    }

    @Test
    void a_message_that_an_operator_discards_becomes_a_dead_letter() {
        log.append("key0", String.valueOf(Integer.MAX_VALUE));
        try (Node node = builder().start()) {
            OverdueMessages messages = OverdueMessages.of(node.system());
            OverdueMessages.Row row = await().atMost(PATIENCE)
                    .until(
                            () -> messages.list(Duration.ZERO),
                            rows -> rows.stream().anyMatch(each -> each.attempts() > 2))
                    .get(0);

            messages.discard(row.type(), row.id(), row.key(), false);

            awaitCaughtUp(node);
            assertThat(deadLetters).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    void dead_letters_that_fail_slowly_do_not_hold_up_those_of_another_source() {
        TestLog garbage = new TestLog(8);
        IntStream.range(0, 2000).forEach(number -> garbage.append("key" + number, ""));
        CountDownLatch attempts = new CountDownLatch(100);
        Node.Builder builder = builder()
                .source(
                        "garbage",
                        garbage.from(Start.EARLIEST),
                        (record, to) -> {
                            throw new UnreadableRecord("garbage");
                        },
                        letter -> {
                            attempts.countDown();
                            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(15));
                            throw new IllegalStateException("no such topic");
                        });

        try (Node node = builder.start()) {
            await().atMost(PATIENCE).until(() -> attempts.getCount() == 0);
            appendPhase();

            awaitCaughtUp(node);
            assertThat(deadLetters).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    void a_function_that_blocks_is_interrupted_and_retried() throws InterruptedException {
        CountDownLatch calls = new CountDownLatch(2);
        log.append("key0", "0");
        Node.Builder builder = withoutSource().source("numbers", log.from(Start.EARLIEST), (record, to) -> {
            calls.countDown();
            try {
                calls.await();
            } catch (InterruptedException expected) {
                throw new IllegalStateException(expected);
            }
        });

        try (Node node = builder.start()) {
            assertThat(calls.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
            awaitCaughtUp(node);
        }
    }

    private void run(UnaryOperator<Node.Builder> withStore) {
        try (Node first = withStore.apply(builder()).start()) {
            appendPhase();
            try (Node second = withStore
                    .apply(builder())
                    .seeds(first.self().node().address())
                    .start()) {
                awaitCaughtUp(second);
                appendPhase();
            }
            awaitCaughtUp(first);
            appendPhase();
        }

        try (Node restarted = withStore.apply(builder()).start()) {
            appendPhase();
            awaitCounters(restarted);
            awaitCaughtUp(restarted);
            assertThat(deadLetters).hasSize(4);
        }
    }

    private Node.Builder withoutSource() {
        return Node.named("counters").port(0).shards(8).data(data).entity(Counter.class, Counter::new);
    }

    private Node.Builder builder() {
        return withoutSource()
                .source(
                        "numbers",
                        log.from(Start.EARLIEST),
                        (record, to) ->
                                to.send(Counter.class, record.key(), new Counter.Next(Integer.parseInt(record.text()))),
                        letter -> CompletableFuture.completedFuture(deadLetters.add(letter.id())));
    }

    private void appendPhase() {
        log.append("key0", "-1");
        for (int end = rounds + ROUNDS_PER_PHASE; rounds < end; rounds++) {
            for (int key = 0; key < KEYS; key++) {
                log.append("key" + key, String.valueOf(rounds));
            }
        }
    }

    /** Asking for the status would activate the partitions, which have to resume by themselves. */
    private void awaitCounters(Node node) {
        for (int key = 0; key < KEYS; key++) {
            var counter = node.entity(Counter.class, "key" + key);
            await().pollDelay(Duration.ZERO)
                    .atMost(PATIENCE)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(counter.await(new Counter.Get())).isEqualTo(rounds));
        }
    }

    private static void awaitCaughtUp(Node node) {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(node.source("numbers")
                                .status()
                                .toCompletableFuture()
                                .join())
                        .matches(SourceStatus::isCaughtUp));
    }
}
