package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.SentMessageInstrument;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what this process sends for its replicated data: every message of either subject, whatever kind it is, with the headers of
 * Pekko's remoting. Pekko makes one for each connection.
 */
public final class ReplicationTrafficMeter extends SentMessageInstrument {
    private static final LongAdder BYTES = new LongAdder();

    /** Bytes sent so far. */
    static long totalBytesSent() {
        return BYTES.sum();
    }

    /** By package, so that a message that is added to a protocol counts, too. */
    static boolean isReplicationMessage(Object message) {
        String name = message.getClass().getName();
        return name.startsWith("dev.muster.crdt.") || name.startsWith("org.apache.pekko.cluster.ddata.");
    }

    @Override
    protected void onMessageSent(Object message, int bytes) {
        if (isReplicationMessage(message)) {
            BYTES.add(bytes);
        }
    }
}
