package dev.muster.kafka;

import static dev.muster.kafka.BrokerTopic.awaitTrue;
import static dev.muster.kafka.BrokerTopic.get;
import static dev.muster.kafka.LogContract.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.runtime.source.LogBatch;
import dev.muster.runtime.source.LogReader;
import dev.muster.runtime.source.PositionLost;
import dev.muster.runtime.source.Start;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the adapter does beyond the {@link LogContract}. */
@Tag("extended")
@Tag("real-time")
class TopicReaderTest {
    private final BrokerTopic topic = new BrokerTopic(2);
    private LogReader reader = open(Map.of());

    @AfterEach
    void close() {
        reader.close();
        topic.close();
    }

    /** akka/alpakka-kafka#549: pausing made a lagging consumer fetch the same data again. */
    @Test
    void a_slow_source_fetches_a_bounded_amount_ahead_and_every_byte_once() throws JMException {
        int count = 8_000;
        topic.appendMany(0, count, 1_000);
        String position = join(reader.read("0", earliest("0"), 1, 1)).nextPosition();
        String other = earliest("1");

        for (int i = 0; i < 5; i++) {
            topic.append(1, "key", "value");
            other = join(reader.read("1", other, 1, 100)).nextPosition();
        }
        double whileWaiting = receivedBytes();
        for (int taken = 1; taken < count; ) {
            LogBatch batch = join(reader.read("0", position, 20, 100_000));
            taken += batch.records().size();
            position = batch.nextPosition();
        }

        assertThat(whileWaiting).isLessThan(1_600_000);
        assertThat(receivedBytes()).isBetween(count * 1_000.0, count * 1_200.0);
    }

    @Test
    void a_record_does_not_wait_for_the_fetch_of_an_idle_partition() {
        reader.close();
        reader = open(Map.of("fetch.max.wait.ms", 2_000));
        topic.append(0, "key", "first");
        CompletionStage<LogBatch> unused = reader.read("1", earliest("1"), 1, 100);
        String position = join(reader.read("0", earliest("0"), 1, 100)).nextPosition();
        List<Duration> latencies = new ArrayList<>();

        for (int i = 0; i < 21; i++) {
            long startNanos = System.nanoTime();
            topic.append(0, "key", "value");
            position = join(reader.read("0", position, 1, 100)).nextPosition();
            latencies.add(Duration.ofNanos(System.nanoTime() - startNanos));
        }

        latencies.sort(null);
        System.out.println("Median from sending a record to reading it: " + latencies.get(10));
        assertThat(latencies.get(10)).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void stored_positions_appear_in_a_consumer_group() {
        topic.append(0, "key", "value");
        String position = join(reader.read("0", earliest("0"), 1, 100)).nextPosition();

        reader.onStored("0", position);

        awaitTrue(() -> topic.offsetsOf("cluster.source").containsKey(topic.partition(0)));
        assertThat(topic.offsetsOf("cluster.source").get(topic.partition(0)).offset())
                .isEqualTo(1);
    }

    @Test
    void the_records_behind_an_open_transaction_count_as_lag() {
        String start = earliest("0");
        try (KafkaProducer<byte[], byte[]> open = topic.newProducer(Map.of("transactional.id", topic.name))) {
            open.initTransactions();
            open.beginTransaction();
            Future<?> unused = open.send(new ProducerRecord<>(topic.name, 0, null, new byte[1]));
            open.flush();
            topic.append(0, "key", "behind");

            assertThat(join(reader.lag("0", start))).isEqualTo(2);
            open.abortTransaction();
        }
    }

    @Test
    void a_group_gives_the_start_once_it_has_stopped_and_has_offsets() {
        topic.append(0, "key", "handled");
        topic.append(0, "key", "next");
        topic.append(1, "key", "unknown");
        Start start = Kafka.groupOffsets(topic.name);
        Throwable whileRunning;
        try (KafkaConsumer<String, String> old =
                topic.newConsumer(Map.of("group.id", topic.name, "enable.auto.commit", false))) {
            old.subscribe(List.of(topic.name));
            awaitTrue(() -> !old.poll(Duration.ofMillis(50)).isEmpty());
            old.commitSync(Map.of(topic.partition(0), new OffsetAndMetadata(1)));
            whileRunning = catchThrowable(() -> join(reader.resolve("0", start)));
        }

        LogBatch batch = join(reader.read("0", join(reader.resolve("0", start)), 1, 100));

        assertThat(whileRunning).hasMessageContaining("is still reading");
        assertThat(batch.records().get(0).text()).isEqualTo("next");
        assertThatThrownBy(() -> join(reader.resolve("1", start))).hasMessageContaining("no valid offset");
        assertThatThrownBy(() -> join(reader.resolve("0", Kafka.groupOffsets("misspelled"))))
                .hasMessageContaining("misspelled");
    }

    @Test
    void a_partition_that_a_recreated_topic_lacks_is_empty_after_a_skip() {
        String stored = earliest("1");

        topic.recreate(1);

        PositionLost lost = (PositionLost)
                catchThrowable(() -> join(reader.read("1", stored, 1, 100))).getCause();
        assertThat(join(reader.read("1", lost.resumeAt(), 1, 100)))
                .isEqualTo(new LogBatch(List.of(), lost.resumeAt(), 0));
    }

    @Test
    void a_missing_topic_is_reported_and_not_created() {
        try (LogReader missing = Kafka.topic("missing", topic.settings).open("cluster", "source")) {
            assertThatThrownBy(() -> join(missing.partitions())).hasMessageContaining("[missing] does not exist");
            assertThatThrownBy(() -> join(missing.read("0", earliest("0"), 1, 100)))
                    .hasMessageContaining("[missing] does not exist");
        }

        assertThat(get(topic.admin.listTopics().names())).doesNotContain("missing");
    }

    @Test
    void closing_ends_every_thread() {
        topic.append(0, "key", "value");
        reader.onStored("0", join(reader.read("0", earliest("0"), 1, 100)).nextPosition());

        reader.close();

        awaitTrue(() -> Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .noneMatch(name -> name.startsWith("muster-kafka") || name.endsWith(topic.name)));
    }

    private LogReader open(Map<String, ?> more) {
        Map<String, Object> settings = topic.settingsWith(more);
        settings.put("client.id", topic.name);
        return Kafka.topic(topic.name, settings).open("cluster", "source");
    }

    private String earliest(String partition) {
        return join(reader.resolve(partition, Start.EARLIEST));
    }

    private double receivedBytes() throws JMException {
        ObjectName bean = new ObjectName("kafka.consumer:type=consumer-metrics,client-id=" + topic.name);
        return (Double) ManagementFactory.getPlatformMBeanServer().getAttribute(bean, "incoming-byte-total");
    }
}
