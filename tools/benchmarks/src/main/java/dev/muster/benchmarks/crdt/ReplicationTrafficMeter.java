package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.SentMessageInstrument;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorSelectionMessage;

/**
 * Counts the bytes that this process sends for replicated data: all replication messages of Muster or Pekko, including
 * Pekko's remoting headers. Pekko creates one instance per connection, so the counter is static.
 */
public final class ReplicationTrafficMeter extends SentMessageInstrument {
    private static final LongAdder BYTES = new LongAdder();

    static long totalBytesSent() {
        return BYTES.sum();
    }

    /** Matches by package, so that message types added to a protocol later are counted too. */
    static boolean isReplicationMessage(Object message) {
        Object payload = message instanceof ActorSelectionMessage selected ? selected.msg() : message;
        String name = payload.getClass().getName();
        return name.startsWith("dev.muster.crdt.") || name.startsWith("org.apache.pekko.cluster.ddata.");
    }

    @Override
    protected void onMessageSent(Object message, int bytes) {
        if (isReplicationMessage(message)) {
            BYTES.add(bytes);
        }
    }
}
