package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.SentMessageInstrument;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes that this process sends for replicated data: all replication messages of Muster or Pekko, including
 * Pekko's remoting headers. Pekko creates one instance per connection, so the counters are static.
 */
public final class ReplicationTrafficMeter extends SentMessageInstrument {
    private static final String RECEPTIONIST_PATH = "/system/clusterReceptionist/";
    private static final LongAdder BYTES = new LongAdder();
    private static final Map<Address, LongAdder> BYTES_BY_RECIPIENT = new ConcurrentHashMap<>();

    static long totalBytesSent() {
        return BYTES.sum();
    }

    static long bytesSentTo(Address node) {
        return counterOf(node).sum();
    }

    /**
     * Matches by package, so that message types added to a protocol later are counted too. Pekko's receptionist runs a
     * Distributed Data replicator of its own on every cluster node, whose gossip belongs to neither subject.
     */
    static boolean isReplicationMessage(Object message, @Nullable ActorPath sender) {
        if (sender != null && sender.toStringWithoutAddress().startsWith(RECEPTIONIST_PATH)) {
            return false;
        }
        Object payload = message instanceof ActorSelectionMessage selected ? selected.msg() : message;
        String name = payload.getClass().getName();
        return name.startsWith("dev.muster.crdt.") || name.startsWith("org.apache.pekko.cluster.ddata.");
    }

    @Override
    protected void onMessageSent(@Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int bytes) {
        if (isReplicationMessage(message, sender == null ? null : sender.path())) {
            BYTES.add(bytes);
            if (recipient != null) {
                counterOf(recipient.path().address()).add(bytes);
            }
        }
    }

    private static LongAdder counterOf(Address node) {
        return BYTES_BY_RECIPIENT.computeIfAbsent(node, first -> new LongAdder());
    }
}
