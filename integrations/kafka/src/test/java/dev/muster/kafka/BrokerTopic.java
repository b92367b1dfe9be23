package dev.muster.kafka;

import static dev.muster.kafka.LogContract.PATIENCE;
import static dev.muster.kafka.LogContract.bytes;
import static dev.muster.kafka.LogContract.join;
import static org.awaitility.Awaitility.await;

import dev.muster.kafkaserver.KafkaServer;
import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.PartitionedLog;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A new topic on the shared broker, which is written and inspected with Kafka's own clients. */
final class BrokerTopic implements LogContract.Fixture {
    private static final AtomicInteger COUNT = new AtomicInteger();

    final KafkaServer server = KafkaServer.shared();
    final String name = "topic-" + COUNT.incrementAndGet();
    final Map<String, Object> settings = Map.of("bootstrap.servers", server.address());
    final Admin admin = Admin.create(settings);
    private KafkaProducer<byte[], byte[]> producer = newProducer(Map.of());
    private int partitions;

    BrokerTopic(int partitions) {
        this.partitions = partitions;
        create();
    }

    static <T> T get(KafkaFuture<T> future) {
        return join(future.toCompletionStage());
    }

    Map<String, Object> settingsWith(Map<String, ?> more) {
        Map<String, Object> merged = new HashMap<>(settings);
        merged.putAll(more);
        return merged;
    }

    TopicPartition partition(int number) {
        return new TopicPartition(name, number);
    }

    @Override
    public PartitionedLog log() {
        return Kafka.topic(name, settings);
    }

    void append(int partition, String key, String value) {
        append(partition, Instant.now(), bytes(key), bytes(value), List.of());
    }

    @Override
    public void append(int partition, Instant time, byte[] key, byte[] value, List<LogRecord.Header> headers) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(name, partition, time.toEpochMilli(), key, value);
        headers.forEach(header -> record.headers().add(header.name(), header.value()));
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        Future<?> unused = producer.send(record, (metadata, failure) -> {
            if (failure == null) {
                stored.complete(true);
            } else {
                stored.completeExceptionally(failure);
            }
        });
        join(stored);
    }

    void appendMany(int partition, int count, int size) {
        for (int i = 0; i < count; i++) {
            Future<?> unused = producer.send(new ProducerRecord<>(name, partition, null, new byte[size]));
        }
        producer.flush();
    }

    /** Appends an aborted record and its marker. */
    @Override
    public void appendHole(int partition) {
        long end = endOffset(partition);
        try (KafkaProducer<byte[], byte[]> aborting = newProducer(Map.of("transactional.id", name))) {
            aborting.initTransactions();
            aborting.beginTransaction();
            Future<?> unused = aborting.send(new ProducerRecord<>(name, partition, null, bytes("aborted")));
            aborting.flush();
            aborting.abortTransaction();
        }
        awaitTrue(() -> endOffset(partition) >= end + 2);
    }

    @Override
    public void trim(int partition, long offset) {
        get(admin.deleteRecords(Map.of(partition(partition), RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    /** The broker loses the end of its file, as in a power failure, and comes back with a new leader epoch. */
    @Override
    public void truncate(int partition, long offset) {
        server.kill();
        Path segment = server.logFile().resolveSibling("data/" + partition(partition) + "/" + "0".repeat(20) + ".log");
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            // Each batch begins with its first offset and its length.
            while (file.readLong() < offset) {
                file.skipBytes(file.readInt());
            }
            file.setLength(file.getFilePointer() - Long.BYTES);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } finally {
            setAvailable(true);
        }
    }

    @Override
    public void recreate() {
        recreate(partitions);
    }

    void recreate(int newPartitions) {
        get(admin.deleteTopics(List.of(name)).all());
        awaitTrue(() -> !get(admin.listTopics().names()).contains(name));
        partitions = newPartitions;
        create();
    }

    @Override
    public void addPartition() {
        get(admin.createPartitions(Map.of(name, NewPartitions.increaseTo(++partitions)))
                .all());
        reconnect();
    }

    @Override
    public void setAvailable(boolean isAvailable) {
        if (isAvailable) {
            server.restart();
            reconnect();
        } else {
            server.kill();
        }
    }

    long endOffset(int partition) {
        ListOffsetsOptions committed = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        return get(admin.listOffsets(Map.of(partition(partition), OffsetSpec.latest()), committed)
                        .partitionResult(partition(partition)))
                .offset();
    }

    Map<TopicPartition, OffsetAndMetadata> offsetsOf(String group) {
        return get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    }

    /** Returns the committed records, after waiting for at least {@code count}. */
    List<ConsumerRecord<String, String>> read(int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        KafkaConsumer<String, String> consumer = newConsumer(Map.of());
        try {
            List<TopicPartition> all =
                    IntStream.range(0, partitions).mapToObj(this::partition).toList();
            consumer.assign(all);
            awaitTrue(() -> {
                consumer.poll(Duration.ofMillis(50)).forEach(records::add);
                return records.size() >= count
                        && all.stream().allMatch(one -> consumer.position(one) >= endOffset(one.partition()));
            });
        } finally {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
        return records;
    }

    KafkaConsumer<String, String> newConsumer(Map<String, ?> more) {
        Map<String, Object> merged = settingsWith(more);
        merged.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        merged.put("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(merged, new StringDeserializer(), new StringDeserializer());
    }

    private void create() {
        get(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all());
        reconnect();
    }

    /** Waits for all leaders, and replaces the producer, whose metadata and sequence numbers are outdated. */
    private void reconnect() {
        for (int number = 0; number < partitions; number++) {
            int partition = number;
            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(10))
                    .ignoreExceptions()
                    .until(() -> endOffset(partition) >= 0);
        }
        producer.close(Duration.ZERO);
        producer = newProducer(Map.of());
    }

    KafkaProducer<byte[], byte[]> newProducer(Map<String, ?> more) {
        return new KafkaProducer<>(settingsWith(more), new ByteArraySerializer(), new ByteArraySerializer());
    }

    static void awaitTrue(Callable<Boolean> condition) {
        await().atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }
}
