package dev.muster.suites;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.kafka.Kafka;
import dev.muster.kafkaserver.KafkaServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.Start;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three nodes on PostgreSQL take payments from Kafka and publish their events, while nodes are killed and frozen and the
 * broker restarts. An account's n-th payment is n cents, so its history shows any loss, repetition or reordering.
 */
@Tag("chaos")
class KafkaPaymentsIT extends PostgresqlFixture {
    private static final int ACCOUNTS = 1_000;
    private static final int PAYMENTS_PER_ACCOUNT = 100;
    private static final int PAYMENTS_PER_FAULT = 10_000;
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    /** Passes the broker's address to the nodes, which share the test's working directory. */
    private static final Path ADDRESS_FILE = Path.of("target", "kafka-payments-address");

    private KafkaServer broker;
    private Admin admin;
    private int produced;

    static final class Wallet extends EventSourcedEntity<Wallet, Wallet.Totals, Wallet.Paid> {
        record Pay(int cents) implements Request<Wallet, Void> {}

        record GetTotals() implements Request<Wallet, Totals> {}

        record Paid(int cents) {}

        record Totals(long balance, int payments, int outOfOrder) {}

        Wallet() {
            super(new Totals(0, 0, 0));
            on(Pay.class, pay -> persist(new Paid(pay.cents())).thenDone());
            onQuery(GetTotals.class, get -> reply(state()));
        }

        @Override
        protected Totals apply(Totals totals, Paid paid) {
            int payments = totals.payments() + 1;
            return new Totals(
                    totals.balance() + paid.cents(),
                    payments,
                    totals.outOfOrder() + (paid.cents() == payments ? 0 : 1));
        }
    }

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            Map<String, String> settings;
            try {
                settings = Map.of("bootstrap.servers", Files.readString(ADDRESS_FILE), "group.id", "wallets");
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
            node.shards(32)
                    .source(
                            "payments",
                            Kafka.topic("payments", settings).from(Start.EARLIEST),
                            (record, to) -> to.send(
                                    Wallet.class, record.key(), new Wallet.Pay(Integer.parseInt(record.text()))))
                    .consumer(
                            "out",
                            Wallet.class,
                            Kafka.sink(
                                    "events",
                                    settings,
                                    event -> Integer.toString(event.event().cents())
                                            .getBytes(UTF_8)));
        }
    }

    @Override
    String startOthers() {
        broker = closeLater(KafkaServer.start());
        admin = closeLater(Admin.create(settings()));
        admin.createTopics(List.of(
                        new NewTopic("payments", PARTITIONS, (short) 1), new NewTopic("events", PARTITIONS, (short) 1)))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join();
        try {
            Files.writeString(ADDRESS_FILE, broker.address());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return primary.url();
    }

    @Test
    @ClusterTest(nodes = 3, entities = Wallet.class, setup = Setup.class)
    void the_ledger_is_exact_and_each_account_keeps_its_order(Cluster cluster) {
        cluster.awaitAllUp();

        duringIntake(cluster, "kill n1", () -> cluster.node("n1").kill());
        duringIntake(cluster, "restart n1", cluster::recover);
        duringIntake(cluster, "freeze n2", () -> freezeUntilReplaced(cluster, cluster.node("n2")));
        duringIntake(cluster, "kill the broker", () -> {
            broker.kill();
            broker.restart();
        });
        duringIntake(cluster, "kill n3 while the broker is down", () -> {
            broker.stop();
            cluster.node("n3").kill();
            cluster.recover();
            broker.restart();
        });
        duringIntake(cluster, "freeze n1", () -> freezeUntilReplaced(cluster, cluster.node("n1")));
        duringIntake(cluster, "stop n2", () -> {
            cluster.node("n2").stop();
            cluster.recover();
        });
        produceUpTo(ACCOUNTS * PAYMENTS_PER_ACCOUNT);
        cluster.await("all payments are stored", PATIENCE, () -> storedOffsets() == produced);

        requireAllEventsInOrder(cluster);
        cluster.awaitOnAll(
                "the source has caught up",
                node -> node.source("payments")
                        .status()
                        .toCompletableFuture()
                        .join()
                        .isCaughtUp());
        Wallet.Totals expected =
                new Wallet.Totals(PAYMENTS_PER_ACCOUNT * (PAYMENTS_PER_ACCOUNT + 1L) / 2, PAYMENTS_PER_ACCOUNT, 0);
        List<String> totals = cluster.node("n1")
                .call(
                        node -> new ArrayList<>(IntStream.range(0, ACCOUNTS)
                                .mapToObj(account -> node.entity(Wallet.class, "w" + account)
                                        .await(new Wallet.GetTotals())
                                        .toString())
                                .toList()),
                        PATIENCE);
        assertThat(totals).hasSize(ACCOUNTS).containsOnly(expected.toString());
    }

    /** Injects a fault once the nodes have begun with new payments. */
    private void duringIntake(Cluster cluster, String name, Runnable fault) {
        int before = produced;
        produceUpTo(before + PAYMENTS_PER_FAULT);
        cluster.await("the intake has reached " + before, PATIENCE, () -> storedOffsets() > before);
        System.out.println("kafka: " + name + " at " + storedOffsets() + " of " + produced + " payments");
        fault.run();
    }

    /** The node wakes up with buffered records and open transactions, after its successors have moved on. */
    private void freezeUntilReplaced(Cluster cluster, ClusterNode frozen) {
        frozen.pause();
        produceUpTo(produced + PAYMENTS_PER_FAULT);
        cluster.await("the others have taken over", PATIENCE, () -> storedOffsets() == produced);
        frozen.resume();
        cluster.recover();
    }

    private void produceUpTo(int total) {
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer())) {
            for (; produced < total; produced++) {
                String cents = Integer.toString(produced / ACCOUNTS + 1);
                Future<?> unused = producer.send(new ProducerRecord<>("payments", "w" + produced % ACCOUNTS, cents));
            }
        }
    }

    /** Returns the progress that Kafka's lag tools would show, or -1 if the broker cannot tell. */
    private long storedOffsets() {
        try {
            return admin
                    .listConsumerGroupOffsets("wallets.payments")
                    .partitionsToOffsetAndMetadata()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join()
                    .values()
                    .stream()
                    .mapToLong(OffsetAndMetadata::offset)
                    .sum();
        } catch (CompletionException unavailable) {
            return -1;
        }
    }

    /** A sink may go back and repeat events, but never leaves one out, so an account's last record is its last event. */
    private void requireAllEventsInOrder(Cluster cluster) {
        Map<String, Object> settings = new HashMap<>(settings());
        settings.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        Map<String, Integer> latest = new HashMap<>();
        Set<String> eventKeys = new HashSet<>();
        List<String> jumps = new ArrayList<>();
        int[] count = {0};
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition("events", partition))
                    .toList());
            cluster.await("every account's last event is published", PATIENCE, () -> {
                for (int polled = 1; polled > 0; ) {
                    polled = 0;
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                        int cents = Integer.parseInt(record.value());
                        if (cents > latest.getOrDefault(record.key(), 0) + 1) {
                            jumps.add(record.key() + " from " + latest.get(record.key()) + " to " + cents);
                        }
                        latest.put(record.key(), cents);
                        eventKeys.add(new String(
                                record.headers().lastHeader("muster-event-key").value(), UTF_8));
                        polled++;
                    }
                    count[0] += polled;
                }
                return latest.size() == ACCOUNTS && Set.copyOf(latest.values()).equals(Set.of(PAYMENTS_PER_ACCOUNT));
            });
        }
        System.out.println("kafka: " + count[0] + " records for " + eventKeys.size() + " events");
        assertThat(jumps).isEmpty();
        assertThat(eventKeys).hasSize(produced);
    }

    private Map<String, Object> settings() {
        return Map.of("bootstrap.servers", broker.address());
    }
}
