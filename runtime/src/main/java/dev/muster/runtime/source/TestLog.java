package dev.muster.runtime.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A partitioned log in memory, for tests with an {@code ApplicationKit} or with real nodes. Its partitions are named
 * "0", "1" and so on. Thread safe.
 *
 * <pre>{@code
 * TestLog log = new TestLog(4);
 * builder.source("payments", log.from(Start.EARLIEST), (record, to) -> ...);
 * log.append("ann", "500");
 * app.settle();
 * }</pre>
 */
public final class TestLog implements PartitionedLog {
    private final List<Partition> partitions = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    private int incarnation;
    private boolean isAvailable = true;
    private @Nullable SplittableRandom faults;

    private static final class Partition {
        final NavigableMap<Long, LogRecord> records = new TreeMap<>();

        /** The offset of each truncation. A position contains the length that this list had. */
        final List<Long> truncations = new ArrayList<>();

        long start;
        long end;
    }

    /** Creates an empty log. */
    public TestLog(int partitionCount) {
        addPartitions(partitionCount);
    }

    /** Appends a record to the partition that the key's hash selects, and returns it. Its timestamp is the epoch. */
    public LogRecord append(String key, String value) {
        return append(
                Math.floorMod(key.hashCode(), partitionCount()),
                Instant.EPOCH,
                key.getBytes(UTF_8),
                value.getBytes(UTF_8),
                List.of());
    }

    private synchronized int partitionCount() {
        return partitions.size();
    }

    /** Appends a record to a partition, and returns it. */
    public LogRecord append(
            int partition,
            Instant timestamp,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<LogRecord.Header> headers) {
        LogRecord record;
        synchronized (this) {
            Partition target = partitions.get(partition);
            target.end += strikes() ? 1 : 0;
            long offset = target.end++;
            record = new LogRecord(
                    String.valueOf(partition), offset, positionOf(target, offset + 1), timestamp, key, value, headers);
            target.records.put(offset, record);
        }
        completeReads();
        return record;
    }

    /** Uses up an offset without a record, as a transaction marker does. */
    public void appendHole(int partition) {
        change(() -> partitions.get(partition).end++);
    }

    /** Deletes the records before an offset, as retention does. */
    public void trim(int partition, long offset) {
        change(() -> {
            Partition target = partitions.get(partition);
            target.start = Math.max(target.start, Math.min(offset, target.end));
            target.records.headMap(target.start).clear();
        });
    }

    /** Deletes the records from an offset on and reuses their offsets, as an unclean leader election does. */
    public void truncate(int partition, long offset) {
        change(() -> {
            Partition target = partitions.get(partition);
            target.end = Math.max(target.start, Math.min(offset, target.end));
            target.records.tailMap(target.end).clear();
            target.truncations.add(target.end);
        });
    }

    /** Replaces the log with an empty one that has as many partitions. */
    public void recreate() {
        recreate(partitionCount());
    }

    /** Replaces the log with an empty one that has a given number of partitions. */
    public void recreate(int partitionCount) {
        change(() -> {
            incarnation++;
            partitions.clear();
            IntStream.range(0, partitionCount).forEach(added -> partitions.add(new Partition()));
        });
    }

    /** Adds empty partitions, which changes the partition of most keys. */
    public void addPartitions(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("the number of partitions must be at least 1, was " + count);
        }
        change(() -> IntStream.range(0, count).forEach(added -> partitions.add(new Partition())));
    }

    /** Begins or ends an outage, during which every call of a reader fails. Records can still be appended. */
    public void setAvailable(boolean available) {
        change(() -> isAvailable = available);
    }

    /** Lets a seed select calls that fail, batches that are cut short, and holes. None of these loses a record. */
    public synchronized void injectFaults(long seed) {
        faults = new SplittableRandom(seed);
    }

    /** Ends {@link #injectFaults}. */
    public synchronized void stopFaults() {
        faults = null;
    }

    @Override
    public synchronized LogReader open(String cluster, String source) {
        Reader reader = new Reader();
        readers.add(reader);
        return reader;
    }

    private boolean strikes() {
        return faults != null && faults.nextInt(8) == 0;
    }

    private void change(Runnable change) {
        synchronized (this) {
            change.run();
        }
        completeReads();
    }

    /** Completes the stages outside the lock, because their callbacks may run at once. */
    private void completeReads() {
        List<Runnable> completions = new ArrayList<>();
        synchronized (this) {
            for (Reader reader : readers) {
                reader.reads.values().removeIf(read -> {
                    try {
                        LogBatch batch = tryRead(read);
                        return batch != null
                                && completions.add(() -> read.result().complete(batch));
                    } catch (IOException | RuntimeException failure) {
                        return completions.add(() -> read.result().completeExceptionally(failure));
                    }
                });
            }
        }
        completions.forEach(Runnable::run);
    }

    private @Nullable LogBatch tryRead(Read read) throws IOException {
        requireAvailable();
        Partition partition = partitions.get(Integer.parseInt(read.partition()));
        long offset = offsetOf(partition, read.position());
        if (offset == partition.end) {
            return null;
        }
        failIfStruck();
        List<LogRecord> records = new ArrayList<>();
        long bytes = 0;
        for (LogRecord record : partition.records.tailMap(offset).values()) {
            bytes += record.size();
            if (!records.isEmpty() && (records.size() >= read.maxRecords() || bytes > read.maxBytes() || strikes())) {
                return new LogBatch(records, positionOf(partition, record.offset()), partition.end - record.offset());
            }
            records.add(record);
        }
        return new LogBatch(records, positionOf(partition, partition.end), 0);
    }

    private void requireAvailable() throws IOException {
        if (!isAvailable) {
            throw new IOException("the log is unavailable");
        }
    }

    private void failIfStruck() throws IOException {
        if (strikes()) {
            throw new IOException("injected fault: the connection was reset");
        }
    }

    private String positionOf(Partition partition, long offset) {
        return offset + "@" + incarnation + "." + partition.truncations.size();
    }

    private long offsetOf(Partition partition, String position) {
        String[] parts = position.split("[@.]", -1);
        long offset = Long.parseLong(parts[0]);
        if (Integer.parseInt(parts[1]) != incarnation) {
            throw new PositionLost("the log has been recreated", positionOf(partition, partition.start));
        }
        long kept =
                partition.truncations.stream().skip(Integer.parseInt(parts[2])).reduce(offset, Math::min);
        if (kept < offset) {
            throw new PositionLost(
                    "the log has been truncated to offset " + kept,
                    positionOf(partition, Math.max(kept, partition.start)));
        } else if (offset < partition.start) {
            throw new PositionLost(
                    "retention has deleted the offsets " + offset + " to " + (partition.start - 1),
                    positionOf(partition, partition.start));
        }
        return offset;
    }

    private synchronized <T> CompletionStage<T> call(Callable<T> query) {
        try {
            requireAvailable();
            failIfStruck();
            return CompletableFuture.completedFuture(query.call());
        } catch (Exception failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private record Read(
            String partition, String position, int maxRecords, int maxBytes, CompletableFuture<LogBatch> result) {}

    private final class Reader implements LogReader {
        final Map<String, Read> reads = new LinkedHashMap<>();

        @Override
        public CompletionStage<List<String>> partitions() {
            return call(() -> IntStream.range(0, partitions.size())
                    .mapToObj(String::valueOf)
                    .toList());
        }

        @Override
        public CompletionStage<String> resolve(String name, Start start) {
            return call(() -> {
                Partition partition = partitions.get(Integer.parseInt(name));
                if (start instanceof Start.Time at) {
                    return positionOf(
                            partition,
                            partition.records.values().stream()
                                    .filter(record -> !record.timestamp().isBefore(at.time()))
                                    .mapToLong(LogRecord::offset)
                                    .findFirst()
                                    .orElse(partition.end));
                } else if (start.equals(Start.Boundary.ORIGIN)) {
                    return positionOf(partition, 0);
                } else if (start instanceof Start.Boundary) {
                    return positionOf(partition, start.equals(Start.EARLIEST) ? partition.start : partition.end);
                }
                throw new IllegalArgumentException("a TestLog cannot start from " + start);
            });
        }

        @Override
        public CompletionStage<LogBatch> read(String partition, String position, int maxRecords, int maxBytes) {
            Read read = new Read(partition, position, maxRecords, maxBytes, new CompletableFuture<>());
            change(() -> reads.put(partition, read));
            return read.result();
        }

        @Override
        public CompletionStage<Long> lag(String name, String position) {
            return call(() -> {
                Partition partition = partitions.get(Integer.parseInt(name));
                return partition.end - offsetOf(partition, position);
            });
        }

        @Override
        public void release(String partition) {
            change(() -> reads.remove(partition));
        }

        @Override
        public void close() {
            change(() -> readers.remove(this));
        }
    }
}
