package dev.muster.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.source.DeadLetter;
import dev.muster.runtime.source.DeadLetters;
import dev.muster.runtime.source.LogRecord;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Headers;

/** Writes dead letters to a topic. */
final class DeadLetterTopic implements DeadLetters {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final String topic;
    private final ClientSettings settings;
    private final LazyClient<Producer<byte[], byte[]>> producer;

    DeadLetterTopic(String topic, ClientSettings settings) {
        this.topic = topic;
        this.settings = settings;
        this.producer = new LazyClient<>(() -> settings.newProducer(null), open -> open.close(CLOSE_TIMEOUT));
    }

    @Override
    public DeadLetters open() {
        return new DeadLetterTopic(topic, settings);
    }

    @Override
    public CompletionStage<?> send(DeadLetter letter) {
        LogRecord original = letter.record();
        ProducerRecord<byte[], byte[]> whole = new ProducerRecord<>(topic, original.keyBytes(), original.valueBytes());
        original.headers().forEach(header -> whole.headers().add(header.name(), header.value()));
        // No retry would help a record that is too large. Its stand-in has a key, which a compacted topic requires.
        return write(whole, letter)
                .exceptionallyCompose(failure -> failure instanceof RecordTooLargeException
                        ? write(new ProducerRecord<>(topic, letter.id().getBytes(UTF_8), new byte[0]), letter)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Boolean> write(ProducerRecord<byte[], byte[]> record, DeadLetter letter) {
        addHeaders(record.headers(), letter);
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        Producer<byte[], byte[]> current = producer.get();
        try {
            Future<?> unused = current.send(record, (metadata, failure) -> {
                if (failure == null) {
                    stored.complete(true);
                } else {
                    stored.completeExceptionally(failure);
                }
            });
        } catch (KafkaException failure) {
            // The callback gets the failures of single records. A producer that throws may never work again.
            producer.discard(current);
            stored.completeExceptionally(failure);
        }
        return stored;
    }

    /** The original's timestamp is only a header, because retention might delete a record with it at once. */
    private static void addHeaders(Headers headers, DeadLetter letter) {
        LogRecord original = letter.record();
        // A dead letter that was replayed and has failed again still has the headers of its first failure.
        headers.remove("muster-rejected-by");
        letter.rejectedBy().ifPresent(entity -> replace(headers, "muster-rejected-by", entity));
        replace(headers, "muster-letter-id", letter.id());
        replace(headers, "muster-source", letter.source());
        replace(headers, "muster-partition", original.partition());
        replace(headers, "muster-offset", Long.toString(original.offset()));
        replace(headers, "muster-timestamp", original.timestamp().toString());
        replace(headers, "muster-reason", letter.reason());
    }

    private static void replace(Headers headers, String name, String value) {
        headers.remove(name).add(name, value.getBytes(UTF_8));
    }

    /** A producer ignores its own timeout while it waits for a silent broker, which must not delay the node's stop. */
    @Override
    public void close() {
        try (NodeThreads threads = NodeThreads.standalone("muster-kafka-letters")) {
            Thread closer = threads.newThread("muster-kafka-letters-close", producer::close);
            closer.start();
            closer.join(2 * CLOSE_TIMEOUT.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
