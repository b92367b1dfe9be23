package dev.muster.benchmarks.load;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Counts, per sender, the messages that have reached their entities. The entities increment the counters and the
 * senders read them to enforce their windows, so flow control adds no messages to the path under test. Two processes
 * share the counters through a memory-mapped file.
 *
 * <p>Thread safe. Each sender's counter is striped so that counting does not become the bottleneck.
 */
public final class ArrivalCounters {
    public static final int MAX_SENDERS = 16;

    private static final int STRIPES = 16;
    private static final int STRIPE_BYTES = 128;
    private static final int BYTES = MAX_SENDERS * STRIPES * STRIPE_BYTES;
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private final ByteBuffer counts;

    private ArrivalCounters(ByteBuffer counts) {
        this.counts = counts;
    }

    /** Creates counters that only this process can see. */
    public static ArrivalCounters processLocal() {
        return new ArrivalCounters(ByteBuffer.allocateDirect(BYTES).order(ByteOrder.nativeOrder()));
    }

    /** Creates counters that are shared with every process that maps the same file. */
    public static ArrivalCounters sharedThroughFile(Path file) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return new ArrivalCounters(
                    channel.map(FileChannel.MapMode.READ_WRITE, 0, BYTES).order(ByteOrder.nativeOrder()));
        }
    }

    /** Counts the arrival of one message from {@code sender}. */
    public void increment(long sender) {
        int stripe = (int) Thread.currentThread().getId() & (STRIPES - 1);
        LONGS.getAndAdd(counts, offset((int) sender, stripe), 1L);
    }

    /** Returns how many messages from {@code sender} have arrived. */
    public long arrivalCount(int sender) {
        long sum = 0;
        for (int stripe = 0; stripe < STRIPES; stripe++) {
            sum += (long) LONGS.getVolatile(counts, offset(sender, stripe));
        }
        return sum;
    }

    private static int offset(int sender, int stripe) {
        return (sender * STRIPES + stripe) * STRIPE_BYTES;
    }
}
