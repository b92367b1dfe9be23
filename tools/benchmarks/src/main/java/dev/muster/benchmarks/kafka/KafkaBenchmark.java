package dev.muster.benchmarks.kafka;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchPostgresqlServer;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.harness.WorkDirectory;
import dev.muster.kafkaserver.KafkaServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The {@code kafka} case. Each subject has its own JVM, database and topic, and gets the same records. The subjects take
 * turns, so only one is active at a time.
 */
public final class KafkaBenchmark {
    static final String SINK_TOPIC = "events";
    static final String BARE_TOPIC = "bare-events";

    private static final List<String> SUBJECTS = List.of("muster", "pekko");
    /** The sink's transactions have up to 5,000 records, but usually a few hundred. */
    private static final List<Integer> RECORDS_PER_TRANSACTION = List.of(500, 5000);

    private static final int PARTITIONS = 8;
    private static final int HOT_KEY_DIVISOR = 25;
    private static final int TRICKLE_DIVISOR = 250;
    private static final Duration TRICKLE_INTERVAL = Duration.ofMillis(20);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    private final ResultSheet sheet;
    private final KafkaProducer<String, String> producer;
    private final List<Subject> subjects = new ArrayList<>();
    private final int keys;
    private final int records;
    private final int rounds;
    private final int warmUps;

    private final class Subject {
        final BuildVariant variant;
        final BenchProcess child;
        final Map<Integer, Long> paymentsByKey = new HashMap<>();
        final SplittableRandom random = new SplittableRandom(1);
        int produced;

        Subject(BuildVariant variant) throws IOException {
            this.variant = variant;
            child = variant.start(
                    KafkaNode.class, BenchCluster.JVM_FLAGS, NamedValues.empty().with("subject", variant.subject()));
        }

        void produce(int keyCount) {
            int key = random.nextInt(keyCount);
            Payment payment = new Payment(paymentsByKey.merge(key, 1L, Long::sum), Progress.nowMicros());
            Future<?> unused = producer.send(new ProducerRecord<>(variant.label(), "account-" + key, payment.format()));
            produced++;
        }

        NamedValues ask(String command, int count) throws IOException, InterruptedException {
            return child.ask(command, NamedValues.empty().with("count", count), COMMAND_TIMEOUT);
        }
    }

    private KafkaBenchmark(BenchOptions options, ResultSheet sheet, KafkaProducer<String, String> producer) {
        this.sheet = sheet;
        this.producer = producer;
        keys = options.intValue("keys", new Defaults("10000", "100"), 1_000_000);
        records = options.intValue("events", new Defaults("100000", "2500"), 10_000_000);
        rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        warmUps = options.intValue("warm-ups", new Defaults("2", "1"), 1000);
    }

    /** Runs the case. Fails if a subject stalls, or repeats or reorders a payment. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<BuildVariant> variants = BuildVariant.fromOptions(options, Defaults.always("muster,pekko"), SUBJECTS);
        int senders = options.intValue("senders", Defaults.always("64"), 100_000);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(List.of("muster", "pekko", "bare"));
        Path directory = Files.createTempDirectory("muster-bench");
        try (BenchPostgresqlServer database = BenchPostgresqlServer.start();
                KafkaServer broker = KafkaServer.start(directory, 0, Map.of(), List.of("-Xmx1g"));
                KafkaProducer<String, String> producer = new KafkaProducer<>(
                        Map.of("bootstrap.servers", broker.address(), "linger.ms", 0),
                        new StringSerializer(),
                        new StringSerializer())) {
            sheet.addNote(database.describe());
            sheet.addNote("one broker on the same machine, " + PARTITIONS + " partitions; pekko has " + senders
                    + " concurrent asks");
            KafkaBenchmark benchmark = new KafkaBenchmark(options, sheet, producer);
            try {
                createTopics(broker, List.of(SINK_TOPIC, BARE_TOPIC));
                for (BuildVariant variant : variants) {
                    createTopics(broker, List.of(variant.label()));
                    benchmark.start(
                            variant,
                            BenchStore.postgresql(database.createDatabase())
                                    .with("broker", broker.address())
                                    .with("topic", variant.label())
                                    .with("senders", senders)
                                    .with("keys", benchmark.keys));
                }
                benchmark.measure();
            } finally {
                benchmark.subjects.forEach(subject -> subject.child.close());
            }
        } finally {
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private static void createTopics(KafkaServer broker, List<String> names) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.address()))) {
            admin.createTopics(names.stream()
                            .map(name -> new NewTopic(name, PARTITIONS, (short) 1))
                            .toList())
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    private void start(BuildVariant variant, NamedValues params) throws IOException, InterruptedException {
        Subject subject = new Subject(variant);
        subjects.add(subject);
        subject.child.awaitReady();
        subject.child.ask("connect", params, COMMAND_TIMEOUT);
    }

    private void measure() throws IOException, InterruptedException {
        measureBacklog(keys + " keys", keys, records, warmUps);
        measureBacklog("one hot key", 1, Math.max(2, records / HOT_KEY_DIVISOR), 0);
        for (Subject subject : subjects) {
            measureTrickle(subject);
        }
        for (Subject subject : subjects) {
            if (subject.variant.label().equals("muster")) {
                measureSink(subject);
            }
        }
    }

    private void measureBacklog(String cell, int keyCount, int count, int warmUpRounds)
            throws IOException, InterruptedException {
        for (int round = -warmUpRounds; round < rounds; round++) {
            for (Subject subject : RoundOrder.forRound(subjects, round + warmUpRounds)) {
                for (int record = 0; record < count; record++) {
                    subject.produce(keyCount);
                }
                producer.flush();
                subject.ask("resume", 0);
                double rate = subject.ask("await", count).getDouble("rate");
                subject.ask("pause", 0);
                sheet.reportProgress(
                        cell + ", round " + round + ", " + subject.variant.label() + ": " + Math.round(rate) + "/s");
                if (round >= 0) {
                    sheet.add(cell, "records/s", subject.variant.label(), rate);
                }
            }
        }
    }

    /** The first record only shows that the subject is reading. */
    private void measureTrickle(Subject subject) throws IOException, InterruptedException {
        subject.ask("resume", 0);
        subject.produce(keys);
        subject.ask("await", 1);
        int count = Math.max(2, records / TRICKLE_DIVISOR);
        for (int record = 0; record < count; record++) {
            Thread.sleep(TRICKLE_INTERVAL.toMillis());
            subject.produce(keys);
        }
        NamedValues latency = subject.ask("await", count);
        subject.ask("pause", 0);
        sheet.add("trickle", "p50 ms", subject.variant.label(), latency.getDouble("p50"));
        sheet.add("trickle", "p99 ms", subject.variant.label(), latency.getDouble("p99"));
    }

    private void measureSink(Subject muster) throws IOException, InterruptedException {
        for (int round = -1; round < rounds; round++) {
            double sinkRate = muster.ask("sink", muster.produced).getDouble("rate");
            for (int batch : RECORDS_PER_TRANSACTION) {
                NamedValues request =
                        NamedValues.empty().with("count", muster.produced).with("batch", batch);
                double bareRate =
                        muster.child.ask("produce", request, COMMAND_TIMEOUT).getDouble("rate");
                String cell = "sink, beside " + batch + " records per transaction";
                sheet.reportProgress(cell + ", round " + round + ": " + Math.round(sinkRate) + "/s, bare "
                        + Math.round(bareRate) + "/s");
                if (round >= 0) {
                    sheet.add(cell, "events/s", "muster", sinkRate);
                    sheet.add(cell, "events/s", "bare", bareRate);
                }
            }
        }
    }
}
