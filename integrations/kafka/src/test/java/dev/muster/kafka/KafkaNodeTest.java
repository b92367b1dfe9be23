package dev.muster.kafka;

import static dev.muster.kafka.BrokerTopic.awaitTrue;
import static dev.muster.kafka.LogContract.bytes;
import static dev.muster.kafka.LogContract.join;
import static dev.muster.kafka.SinkTest.header;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.muster.runtime.Node;
import dev.muster.runtime.source.DeadLetter;
import dev.muster.runtime.source.DeadLetters;
import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.PartitionStatus;
import dev.muster.runtime.source.Source;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.TestLog;
import dev.muster.runtime.source.UnreadableRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
class KafkaNodeTest {
    @TempDir
    Path data;

    @Test
    void payments_take_effect_once_across_a_restart_and_failed_ones_become_dead_letters() {
        try (BrokerTopic payments = new BrokerTopic(1);
                BrokerTopic letters = new BrokerTopic(1)) {
            Node.Builder wallet = wallet(data, payments.settings, payments.name, letters.name);
            payments.append(0, "ann", "5");
            payments.append(
                    0, Instant.now(), bytes("ann"), bytes("?"), List.of(new LogRecord.Header("trace", bytes("t1"))));
            payments.append(0, "ann", "-100");
            try (Node node = wallet.start()) {
                awaitCaughtUp(node);
            }

            payments.append(0, "ann", "7");
            payments.appendHole(0);
            try (Node node = wallet.start()) {
                awaitCaughtUp(node);

                assertThat(balanceOf(node)).isEqualTo(12);
                awaitTrue(() -> payments.offsetsOf("wallet.payments").values().stream()
                        .anyMatch(committed -> committed.offset() == payments.endOffset(0)));
            }
            List<ConsumerRecord<String, String>> dead = letters.read(2);
            assertThat(dead)
                    .extracting(ConsumerRecord::value, letter -> header(letter, "muster-offset"))
                    .containsOnly(tuple("?", "1"), tuple("-100", "2"));
            assertThat(dead).allSatisfy(letter -> {
                assertThat(letter.key()).isEqualTo("ann");
                if (letter.value().equals("?")) {
                    assertThat(header(letter, "trace")).isEqualTo("t1");
                    assertThat(header(letter, "muster-reason")).isEqualTo("not an amount");
                } else {
                    assertThat(header(letter, "muster-rejected-by")).contains("ann");
                    assertThat(header(letter, "muster-reason")).contains("insufficient funds");
                }
            });
        }
    }

    @Test
    void a_dead_letter_that_is_too_large_for_kafka_keeps_its_origin() {
        try (BrokerTopic topic = new BrokerTopic(1);
                DeadLetters letters =
                        Kafka.deadLetters(topic.name, topic.settings).open()) {
            LogRecord large = new TestLog(1).append("ann", "x".repeat(2 << 20));

            assertThat(letters.send(new DeadLetter("id", "source", large, Optional.empty(), "no")))
                    .succeedsWithin(LogContract.PATIENCE);

            ConsumerRecord<String, String> letter = topic.read(1).get(0);
            assertThat(letter.value()).isEmpty();
            assertThat(letter.headers().lastHeader("muster-offset").value()).isEqualTo(bytes("0"));
        }
    }

    @Test
    void a_recreated_topic_stalls_the_source_until_an_operator_skips_the_loss() {
        try (BrokerTopic payments = new BrokerTopic(1);
                Node node =
                        wallet(data, payments.settings, payments.name, "unused").start()) {
            Source source = node.source("payments");
            payments.append(0, "ann", "1");
            awaitCaughtUp(node);

            payments.recreate();
            payments.append(0, "ann", "10");
            payments.append(0, "ann", "100");
            awaitTrue(() -> join(source.status()).partitions().get(0).isSkippable());
            PartitionStatus stalled = join(source.status()).partitions().get(0);
            long whileStalled = balanceOf(node);
            join(source.skip("0", stalled.position()));
            awaitCaughtUp(node);

            assertThat(stalled.stall().orElseThrow()).contains("recreated");
            assertThat(whileStalled).isEqualTo(1);
            assertThat(balanceOf(node)).isEqualTo(111);
        }
    }

    @Test
    void a_broker_that_never_responds_prevents_neither_the_start_nor_the_stop() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers",
                    "127.0.0.1:" + silent.getLocalPort(),
                    "max.block.ms",
                    300_000,
                    "request.timeout.ms",
                    5_000);
            long stopNanos;
            try (Node node = wallet(data, settings, "payments", "letters")
                    .consumer("out", Account.class, Kafka.sink("events", settings, event -> bytes("paid")))
                    .start()) {
                node.entity(Account.class, "ann").await(new Account.Pay(5));
                awaitTrue(() -> hasThread("kafka-producer-network-thread | producer-wallet|out"));

                assertThat(join(node.source("payments").status()).isCaughtUp()).isFalse();
                stopNanos = System.nanoTime();
            }

            assertThat(Duration.ofNanos(System.nanoTime() - stopNanos)).isLessThan(Duration.ofSeconds(30));
            awaitTrue(() ->
                    !hasThread("muster-kafka") && !hasThread("kafka-producer-network-thread | producer-wallet|out"));
        }
    }

    @Test
    void dead_letters_close_while_their_producer_waits_for_a_broker_that_never_responds() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
            Map<String, Object> settings =
                    Map.of("bootstrap.servers", "127.0.0.1:" + silent.getLocalPort(), "max.block.ms", 500);
            DeadLetters letters = Kafka.deadLetters("letters", settings).open();
            DeadLetter letter =
                    new DeadLetter("id", "source", new TestLog(1).append("ann", "?"), Optional.empty(), "no");
            assertThat(letters.send(letter)).failsWithin(LogContract.PATIENCE);
            long startNanos = System.nanoTime();

            letters.close();

            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(15));
        }
    }

    static Node.Builder wallet(Path data, Map<String, ?> settings, String payments, String letters) {
        return Node.named("wallet")
                .data(data)
                .entity(Account.class, Account::new)
                .source(
                        "payments",
                        Kafka.topic(payments, settings).from(Start.EARLIEST),
                        (record, to) -> {
                            if (!record.text().matches("-?\\d+")) {
                                throw new UnreadableRecord("not an amount");
                            }
                            to.send(Account.class, record.key(), new Account.Pay(Long.parseLong(record.text())));
                        },
                        Kafka.deadLetters(letters, settings));
    }

    private static void awaitCaughtUp(Node node) {
        awaitTrue(() -> join(node.source("payments").status()).isCaughtUp());
    }

    private static long balanceOf(Node node) {
        return node.entity(Account.class, "ann").await(new Account.Balance());
    }

    private static boolean hasThread(String prefix) {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().startsWith(prefix));
    }
}
