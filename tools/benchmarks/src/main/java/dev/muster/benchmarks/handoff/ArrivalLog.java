package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.load.MessageSink;
import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Logs the messages that the entities of one process receive to a memory-mapped file, which the parent can read even
 * after the process has exited. Thread safe.
 */
final class ArrivalLog implements MessageSink.ArrivalListener {
    private static final int MAX_RECORDS = 3_000_000;
    private static final int LONGS_PER_RECORD = 5;

    private final LongBuffer records;
    private final AtomicInteger nextRecord = new AtomicInteger();
    private final Set<Integer> entities = ConcurrentHashMap.newKeySet();

    private ArrivalLog(LongBuffer records) {
        this.records = records;
    }

    /** Creates a log in {@code file}, which must not exist yet. */
    static ArrivalLog create(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            MappedByteBuffer mapped =
                    channel.map(FileChannel.MapMode.READ_WRITE, 0, (long) MAX_RECORDS * LONGS_PER_RECORD * Long.BYTES);
            return new ArrivalLog(mapped.asLongBuffer());
        }
    }

    /** Reads all complete records of a log file. */
    static List<Arrival> read(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            LongBuffer records = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size())
                    .asLongBuffer();
            List<Arrival> arrivals = new ArrayList<>();
            for (int offset = 0; offset < records.capacity(); offset += LONGS_PER_RECORD) {
                if (records.get(offset + 4) != 0) {
                    arrivals.add(new Arrival(
                            (int) records.get(offset),
                            (int) records.get(offset + 1),
                            records.get(offset + 2),
                            records.get(offset + 3),
                            records.get(offset + 4)));
                }
            }
            return arrivals;
        }
    }

    @Override
    public void onArrival(String id, long sender, long sequence, long sentNanos) {
        int record = nextRecord.getAndIncrement();
        if (record >= MAX_RECORDS) {
            throw new IllegalStateException(
                    "More than " + MAX_RECORDS + " messages arrived; lower the rate or shorten the run");
        }
        int entity = Integer.parseInt(id, 1, id.length(), 10);
        int offset = record * LONGS_PER_RECORD;
        records.put(offset, sender);
        records.put(offset + 1, entity);
        records.put(offset + 2, sequence);
        records.put(offset + 3, sentNanos);
        records.put(offset + 4, System.nanoTime());
        entities.add(entity);
    }

    int messageCount() {
        return nextRecord.get();
    }

    int distinctEntityCount() {
        return entities.size();
    }
}
