package dev.muster.kafka;

import dev.muster.runtime.source.LogBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;

/**
 * Serves the reads of all of a node's partitions with one thread and one consumer, which belongs to no group.
 *
 * <p>Each partition is fetched into a {@link PartitionBuffer} whether or not a read is waiting, and is paused only while
 * that is full. A partition that has caught up is therefore part of every fetch, and one that is behind has records in
 * memory while a fetch waits for the others. A read that continues at the end of the last batch needs no seek.
 *
 * <p>The consumer silently follows a recreated topic, and does not reveal the topic's id. So the id is queried after
 * every fetch, before its records can be read. The same query, repeated while the topic is idle, detects an outage.
 *
 * <p>A failure that concerns no single partition fails all reads, and discards the consumer and the buffers.
 */
final class TopicFetcher {
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);
    private static final Duration MIN_IDLE_READ = Duration.ofSeconds(1);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    private record Read(
            Position position, int maxRecords, int maxBytes, long startNanos, CompletableFuture<LogBatch> result) {}

    private static final class Cursor {
        final TopicPartition partition;
        final PartitionBuffer buffer;

        @Nullable
        Read read;

        boolean isAssigned;

        /** Why the consumer cannot continue after the buffer. */
        @Nullable
        OffsetOutOfRangeException outOfRange;

        Cursor(TopicPartition partition, Position start) {
            this.partition = partition;
            this.buffer = new PartitionBuffer(partition.partition(), start);
        }

        void failRead(Throwable failure) {
            if (read != null) {
                read.result().completeExceptionally(failure);
                read = null;
            }
        }
    }

    private final String topic;
    private final Supplier<Consumer<byte[], byte[]>> consumers;
    private final TopicAdmin admin;
    private final Thread thread;

    /** The latest call for each partition, where empty means a release. Guarded by this, like the next two fields. */
    private final Map<TopicPartition, Optional<Read>> calls = new LinkedHashMap<>();

    private boolean isStarted;
    private boolean isStopped;

    /** Other threads only wake it up. It and the remaining fields belong to the fetcher's thread. */
    private volatile @Nullable Consumer<byte[], byte[]> consumer;

    private final Map<TopicPartition, Cursor> cursors = new HashMap<>();
    private @Nullable TopicDescription description;
    private boolean needsCheck;
    private long checkedNanos;

    TopicFetcher(String topic, Supplier<Consumer<byte[], byte[]>> consumers, TopicAdmin admin, ThreadFactory threads) {
        this.topic = topic;
        this.consumers = consumers;
        this.admin = admin;
        this.thread = threads.newThread(this::run);
    }

    synchronized CompletableFuture<LogBatch> read(
            TopicPartition partition, Position position, int maxRecords, int maxBytes) {
        if (isStopped) {
            throw new IllegalStateException("The reader of the Kafka topic [" + topic + "] is closed");
        } else if (!isStarted) {
            thread.start();
            isStarted = true;
        }
        Read read = new Read(position, maxRecords, maxBytes, System.nanoTime(), new CompletableFuture<>());
        calls.put(partition, Optional.of(read));
        wakeUp();
        return read.result();
    }

    synchronized void release(TopicPartition partition) {
        calls.put(partition, Optional.empty());
        wakeUp();
    }

    synchronized void stop() {
        isStopped = true;
        wakeUp();
    }

    void awaitStopped() {
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void wakeUp() {
        notifyAll();
        Consumer<byte[], byte[]> current = consumer;
        if (current != null) {
            current.wakeup();
        }
    }

    private void run() {
        while (acceptCalls()) {
            try {
                step();
            } catch (Throwable thrown) { // Such as a codec whose native library fails to load. The source retries.
                Throwable cause = TopicAdmin.unwrap(thrown);
                KafkaException failure =
                        new KafkaException("Failed to read the Kafka topic [" + topic + "]: " + cause, cause);
                cursors.values().forEach(cursor -> cursor.failRead(failure));
                cursors.clear();
                discardConsumer();
            }
        }
        discardConsumer();
    }

    /** Returns false once the fetcher is stopped. */
    private synchronized boolean acceptCalls() {
        calls.forEach((partition, call) -> {
            Cursor cursor = cursors.remove(partition);
            if (call.isPresent()) {
                if (cursor == null || !cursor.buffer.head().equals(call.get().position())) {
                    cursor = new Cursor(partition, call.get().position());
                    needsCheck = true;
                }
                cursor.read = call.get();
                cursors.put(partition, cursor);
            }
        });
        calls.clear();
        return !isStopped;
    }

    private void step() throws InterruptedException {
        serveReads();
        if (!cursors.isEmpty() && (needsCheck || System.nanoTime() - checkedNanos > CHECK_INTERVAL.toNanos())) {
            checkTopic();
        }
        endIdleReads();
        Consumer<byte[], byte[]> assigned = updateAssignment();
        if (assigned == null) {
            awaitCall(POLL_TIMEOUT);
        } else if (poll(assigned, hasCalls() ? Duration.ZERO : POLL_TIMEOUT)) {
            // This ends, because a partition is paused when its buffer is full.
            while (updateAssignment() != null && poll(assigned, Duration.ZERO)) {
                // One check covers everything that has arrived.
            }
            checkTopic();
        }
    }

    private synchronized boolean hasCalls() {
        return isStopped || !calls.isEmpty();
    }

    @SuppressWarnings("WaitNotInLoop") // The loop is in run.
    private synchronized void awaitCall(Duration timeout) throws InterruptedException {
        if (!hasCalls()) {
            wait(timeout.toMillis());
        }
    }

    private void serveReads() {
        for (Cursor cursor : new ArrayList<>(cursors.values())) {
            if (cursor.read != null && cursor.buffer.hasBatch()) {
                completeRead(cursor, cursor.read);
            } else if (cursor.read != null && cursor.outOfRange != null && description != null) {
                reportLoss(description, cursor);
            }
        }
    }

    private static void completeRead(Cursor cursor, Read read) {
        cursor.read = null;
        read.result().complete(cursor.buffer.take(read.maxRecords(), read.maxBytes()));
    }

    /** An empty batch shows the source that an earlier failure is over, so it needs a leader that has responded. */
    private void endIdleReads() {
        long nowNanos = System.nanoTime();
        for (Cursor cursor : cursors.values()) {
            Read read = cursor.read;
            if (read == null || description == null || checkedNanos - read.startNanos() < MIN_IDLE_READ.toNanos()) {
                continue;
            }
            if (isCaughtUp(description, cursor)) {
                completeRead(cursor, read);
            } else if (nowNanos - read.startNanos() > READ_TIMEOUT.toNanos()) {
                cursor.failRead(new KafkaException(
                        "Timed out after " + READ_TIMEOUT.toSeconds() + " s reading the Kafka" + " partition ["
                                + cursor.partition + "]. Check that it has a leader that this node can reach."));
            }
        }
    }

    private boolean isCaughtUp(TopicDescription current, Cursor cursor) {
        if (!TopicAdmin.hasPartition(current, cursor.partition.partition())) {
            return true;
        }
        Node leader = current.partitions().get(cursor.partition.partition()).leader();
        Consumer<byte[], byte[]> assigned = consumer;
        return leader != null
                && !leader.isEmpty()
                && assigned != null
                && cursor.isAssigned
                && lagOf(assigned, cursor.partition).orElse(1) <= 0;
    }

    private static OptionalLong lagOf(Consumer<byte[], byte[]> assigned, TopicPartition partition) {
        try {
            return assigned.currentLag(partition);
        } catch (WakeupException calledMeanwhile) {
            return OptionalLong.empty();
        }
    }

    private void checkTopic() {
        TopicDescription current = admin.describe().join();
        String id = TopicAdmin.idOf(current);
        if (description != null && !TopicAdmin.idOf(description).equals(id)) {
            // It may hold records of either topic.
            discardConsumer();
        }
        description = current;
        needsCheck = false;
        checkedNanos = System.nanoTime();
        for (Cursor cursor : new ArrayList<>(cursors.values())) {
            if (!cursor.buffer.head().topicId().equals(id)) {
                reportLoss(current, cursor);
            }
        }
    }

    /** Removes the cursor, so that every further read at its position asks the brokers again. */
    private void reportLoss(TopicDescription current, Cursor cursor) {
        cursors.remove(cursor.partition);
        Read read = cursor.read;
        if (read != null) {
            OffsetAndMetadata divergence = cursor.outOfRange instanceof LogTruncationException truncation
                    ? truncation.divergentOffsets().get(cursor.partition)
                    : null;
            boolean isTruncated = cursor.outOfRange instanceof LogTruncationException;
            CompletableFuture<?> unused = admin.explainLoss(
                            current, cursor.partition.partition(), cursor.buffer.head(), isTruncated, divergence)
                    .handle((lost, failure) -> read.result().completeExceptionally(failure == null ? lost : failure));
        }
    }

    /** Assigns, seeks, pauses and resumes as the cursors require. Returns null if there is nothing to poll. */
    private @Nullable Consumer<byte[], byte[]> updateAssignment() {
        Set<TopicPartition> wanted = new HashSet<>();
        for (Cursor cursor : cursors.values()) {
            if (cursor.outOfRange == null
                    && description != null
                    && TopicAdmin.hasPartition(description, cursor.partition.partition())) {
                wanted.add(cursor.partition);
            } else {
                cursor.isAssigned = false;
            }
        }
        Consumer<byte[], byte[]> current = consumer;
        if (current == null && wanted.isEmpty()) {
            return null;
        } else if (current == null) {
            current = consumers.get();
            consumer = current;
        }
        if (!current.assignment().equals(wanted)) {
            current.assign(wanted);
        }
        if (wanted.isEmpty()) {
            return null;
        }
        List<TopicPartition> full = new ArrayList<>();
        for (Cursor cursor : cursors.values()) {
            if (wanted.contains(cursor.partition) && !cursor.isAssigned) {
                current.seek(cursor.partition, cursor.buffer.tail().toKafka());
                cursor.isAssigned = true;
            }
            if (cursor.isAssigned && cursor.buffer.isFull()) {
                full.add(cursor.partition);
                wanted.remove(cursor.partition);
            }
        }
        current.pause(full);
        current.resume(wanted);
        return current;
    }

    /** Returns whether a partition has advanced or failed. */
    private boolean poll(Consumer<byte[], byte[]> assigned, Duration timeout) {
        ConsumerRecords<byte[], byte[]> fetched;
        try {
            fetched = assigned.poll(timeout);
        } catch (WakeupException called) {
            return false;
        } catch (OffsetOutOfRangeException outOfRange) {
            outOfRange.offsetOutOfRangePartitions().forEach((partition, offset) -> {
                Cursor cursor = cursors.get(partition);
                if (cursor != null && cursor.buffer.tail().offset() == offset) {
                    cursor.outOfRange = outOfRange;
                }
            });
            return true;
        }
        boolean hasAdvanced = false;
        Map<TopicPartition, OffsetAndMetadata> nextOffsets = fetched.nextOffsets();
        for (Cursor cursor : cursors.values()) {
            List<ConsumerRecord<byte[], byte[]>> records = fetched.records(cursor.partition);
            OffsetAndMetadata next = nextOffsets.get(cursor.partition);
            if (next == null && !records.isEmpty()) {
                // An interceptor that was written for Kafka 3 drops the next offsets.
                ConsumerRecord<byte[], byte[]> last = records.get(records.size() - 1);
                next = new OffsetAndMetadata(last.offset() + 1, last.leaderEpoch(), "");
            }
            // A partition without new records may be listed too, and then lacks its leader epoch.
            if (next != null && next.offset() > cursor.buffer.tail().offset()) {
                cursor.buffer.add(
                        records, next, lagOf(assigned, cursor.partition).orElse(0));
                hasAdvanced = true;
            }
        }
        return hasAdvanced;
    }

    private void discardConsumer() {
        Consumer<byte[], byte[]> discarded;
        synchronized (this) {
            discarded = consumer;
            consumer = null;
        }
        cursors.values().forEach(cursor -> cursor.isAssigned = false);
        if (discarded != null) {
            try {
                discarded.close(CloseOptions.timeout(Duration.ZERO));
            } catch (RuntimeException alreadyLogged) {
                // The consumer logs a failure to close, and releases its other resources anyway.
            }
        }
    }
}
