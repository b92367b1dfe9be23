package dev.muster.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.consumer.EntityErasure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The producer of one share of a sink, which writes each batch in one transaction. Its transactional id is the same on
 * every node, so opening it makes the brokers refuse the share's former owners. It never recovers by itself: the share
 * closes it after a failure, and opens another only while it is still the owner.
 */
final class ShareProducer implements AutoCloseable {
    static final int MAX_EVENTS = 5_000;

    /** Long enough to abort an open transaction, which would otherwise hold back readers until it times out. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final String topic;
    private final Producer<byte[], byte[]> producer;

    private ShareProducer(String topic, Producer<byte[], byte[]> producer) {
        this.topic = topic;
        this.producer = producer;
    }

    static ShareProducer open(String topic, ClientSettings settings, String share) {
        Producer<byte[], byte[]> producer = settings.newProducer(share + "|" + topic);
        try {
            producer.initTransactions();
            return new ShareProducer(topic, producer);
        } catch (RuntimeException failure) {
            producer.close(Duration.ZERO);
            throw failureOf(topic, failure);
        }
    }

    <V> CompletionStage<?> publish(List<EntityEvent<V>> events, Function<? super EntityEvent<V>, byte[]> encode) {
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>(events.size());
        for (EntityEvent<V> event : events) {
            byte[] value = Objects.requireNonNull(
                    encode.apply(event), "the sink's function must not return null, which would be a tombstone");
            records.add(toRecord(event.entityId(), event.key(), value));
        }
        return commit(records);
    }

    CompletionStage<?> publishTombstone(EntityErasure erasure) {
        return commit(List.of(toRecord(erasure.entityId(), erasure.key(), null)));
    }

    private ProducerRecord<byte[], byte[]> toRecord(String entityId, String eventKey, byte @Nullable [] value) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, entityId.getBytes(UTF_8), value);
        record.headers().add("muster-event-key", eventKey.getBytes(UTF_8));
        return record;
    }

    private CompletionStage<?> commit(List<ProducerRecord<byte[], byte[]>> records) {
        AtomicReference<@Nullable Exception> refusal = new AtomicReference<>();
        Callback onSent = (metadata, failure) -> refusal.compareAndSet(null, failure);
        try {
            producer.beginTransaction();
            for (ProducerRecord<byte[], byte[]> record : records) {
                Future<?> unused = producer.send(record, onSent);
                // Without the topic's metadata, every further send would block for max.block.ms as well.
                Exception refused = refusal.get();
                if (refused != null) {
                    return CompletableFuture.failedFuture(failureOf(topic, refused));
                }
            }
            producer.commitTransaction();
            return CompletableFuture.completedFuture(true);
        } catch (KafkaException failure) {
            return CompletableFuture.failedFuture(failureOf(topic, Objects.requireNonNullElse(refusal.get(), failure)));
        }
    }

    private static KafkaException failureOf(String topic, Exception cause) {
        return new KafkaException("Failed to write to the Kafka topic [" + topic + "]: " + cause, cause);
    }

    @Override
    public void close() {
        producer.close(CLOSE_TIMEOUT);
    }
}
