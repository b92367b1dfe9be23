package dev.muster.samples.wallet;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.kafkaserver.KafkaServer;
import dev.muster.runtime.Node;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs the {@link Wallet} with a private broker, and plays the services on both sides of it. It sends each line of its
 * input as a payment, and prints what the wallet publishes. Its data is temporary.
 */
public final class WalletDemo {
    private static final List<String> OUTPUT_TOPICS = List.of("bookings", "failed-payments");
    private static final List<String> FIRST_PAYMENTS = List.of("ann 500", "ann -200", "bob -50");
    private static final Duration MAX_FINAL_WAIT = Duration.ofMinutes(1);

    private WalletDemo() {}

    public static void main(String[] arguments) throws Exception {
        run(new BufferedReader(new InputStreamReader(System.in, UTF_8)), System.out);
    }

    /** Returns when the input has ended and every payment has an outcome. */
    static void run(BufferedReader in, PrintStream out) throws Exception {
        out.println("Starting a private Kafka broker and the wallet");
        Path data = Files.createTempDirectory("muster-wallet");
        Path token = Files.writeString(data.resolve("token"), UUID.randomUUID().toString());
        try (KafkaServer broker = KafkaServer.start()) {
            Map<String, Object> settings = Map.of("bootstrap.servers", broker.address());
            createTopics(settings);
            try (Node node = Wallet.nodeBuilder(settings)
                    .data(data)
                    .web(0)
                    .settings(Map.of("muster.web-token-file", token.toString()))
                    .start()) {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> closeAndDelete(node, data)));
                out.println(
                        "Kafka is at " + broker.address() + ", and the console at " + node.webAddress() + "/console");
                out.println("To see the lag, run: ./muster ctl sources payments --url " + node.webAddress()
                        + " --token-file " + token);
                out.println("Type an account and its cents, such as \"bob 700\". Ctrl-D ends the sample.");
                AtomicInteger sent = new AtomicInteger();
                CompletableFuture<Void> input = CompletableFuture.runAsync(
                        () -> sendPayments(settings, Stream.concat(FIRST_PAYMENTS.stream(), in.lines()), sent, out));
                printOutcomes(broker.address(), input, sent, out);
                input.join();
            }
        }
    }

    private static void createTopics(Map<String, Object> settings) throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(settings)) {
            admin.createTopics(Stream.concat(Stream.of("payments"), OUTPUT_TOPICS.stream())
                            .map(topic -> new NewTopic(topic, 4, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
    }

    private static void sendPayments(
            Map<String, Object> settings, Stream<String> lines, AtomicInteger sent, PrintStream out) {
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            lines.filter(line -> !line.isBlank()).forEach(line -> {
                String[] words = line.strip().split("\\s+", 2);
                ProducerRecord<String, String> payment =
                        new ProducerRecord<>("payments", words[0], words.length == 2 ? words[1] : "");
                print(out, payment.topic(), payment.key(), payment.value());
                sent.incrementAndGet();
                var unused = producer.send(payment);
            });
        }
    }

    private static void printOutcomes(String address, CompletableFuture<?> input, AtomicInteger sent, PrintStream out) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", address,
                "group.id", "printer",
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed");
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(OUTPUT_TOPICS);
            int printed = 0;
            long activeNanos = System.nanoTime();
            while (!input.isDone() || printed < sent.get()) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    print(out, record.topic(), record.key(), record.value());
                    printed++;
                    activeNanos = System.nanoTime();
                }
                if (!input.isDone()) {
                    activeNanos = System.nanoTime();
                } else if (System.nanoTime() - activeNanos > MAX_FINAL_WAIT.toNanos()) {
                    throw new IllegalStateException(
                            (sent.get() - printed) + " payments have no outcome; the source may be paused or stalled");
                }
            }
        }
    }

    private static void print(PrintStream out, String topic, String key, String value) {
        out.println("%-16s %s %s".formatted(topic, key, value));
    }

    private static void closeAndDelete(Node node, Path directory) {
        node.close();
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        } catch (IOException failure) {
            System.err.println("Failed to delete " + directory + ": " + failure);
        }
    }
}
