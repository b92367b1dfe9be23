package dev.muster.kafka;

import dev.muster.runtime.source.LogBatch;
import dev.muster.runtime.source.LogRecord;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.header.Header;

/** The records of one partition that have been fetched ahead of the source's reads. Not thread safe. */
final class PartitionBuffer {
    private static final int MAX_RECORDS = 1_000;
    private static final int MAX_BYTES = 512 << 10;

    private final String partition;
    private final Deque<LogRecord> records = new ArrayDeque<>();
    private long bytes;
    private Position head;
    private Position tail;
    private long endOffset;

    PartitionBuffer(int partition, Position start) {
        this.partition = Integer.toString(partition);
        this.head = start;
        this.tail = start;
    }

    /** Returns the position at which the next batch begins. */
    Position head() {
        return head;
    }

    /** Returns the position at which the next fetch begins. */
    Position tail() {
        return tail;
    }

    /** An empty buffer has a batch if it has passed transaction markers, or records that were aborted or compacted. */
    boolean hasBatch() {
        return tail.offset() > head.offset();
    }

    boolean isFull() {
        return records.size() >= MAX_RECORDS || bytes >= MAX_BYTES;
    }

    /** @param lag the number of offsets after {@code next} */
    void add(List<ConsumerRecord<byte[], byte[]>> fetched, OffsetAndMetadata next, long lag) {
        for (ConsumerRecord<byte[], byte[]> record : fetched) {
            LogRecord converted = convert(record);
            records.add(converted);
            bytes += converted.size();
        }
        tail = new Position(next.offset(), tail.topicId(), next.leaderEpoch());
        endOffset = next.offset() + lag;
    }

    LogBatch take(int maxRecords, int maxBytes) {
        List<LogRecord> taken = new ArrayList<>();
        long takenBytes = 0;
        while (!records.isEmpty()
                && (taken.isEmpty()
                        || (taken.size() < maxRecords
                                && takenBytes + records.getFirst().size() <= maxBytes))) {
            takenBytes += records.getFirst().size();
            taken.add(records.removeFirst());
        }
        bytes -= takenBytes;
        head = records.isEmpty()
                ? tail
                : Position.parse(taken.get(taken.size() - 1).nextPosition());
        return new LogBatch(taken, head.toString(), Math.max(0, endOffset - head.offset()));
    }

    private LogRecord convert(ConsumerRecord<byte[], byte[]> record) {
        List<LogRecord.Header> headers = new ArrayList<>();
        for (Header header : record.headers()) {
            headers.add(new LogRecord.Header(header.key(), header.value()));
        }
        return new LogRecord(
                partition,
                record.offset(),
                new Position(record.offset() + 1, tail.topicId(), record.leaderEpoch()).toString(),
                Instant.ofEpochMilli(record.timestamp()),
                record.key(),
                record.value(),
                headers);
    }
}
