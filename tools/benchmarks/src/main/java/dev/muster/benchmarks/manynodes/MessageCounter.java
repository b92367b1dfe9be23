package dev.muster.benchmarks.manynodes;

import dev.muster.membership.wire.LaneCounters;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.RemoteInstrument;
import org.jspecify.annotations.Nullable;

/** Counts the messages that all actor systems of this JVM send through Artery, which creates it by reflection. */
public final class MessageCounter extends RemoteInstrument {
    private static final byte IDENTIFIER = 9;
    private static final Map<Key, LongAdder> COUNTS = new ConcurrentHashMap<>();
    private static final List<LongAdder> DATAGRAM_COUNTS = new CopyOnWriteArrayList<>();

    /** The receiver is empty unless the message was sent to a path. */
    private record Key(Class<?> message, String receiver) {}

    /** Adds the lease datagrams of a node, which bypass Artery. They still count after the node has stopped. */
    static void countDatagramsOf(ActorSystem system) {
        DATAGRAM_COUNTS.add(LaneCounters.of(system).datagramsSent());
    }

    /** Returns the messages so far. */
    static MessageCounts read() {
        Map<String, Long> counts = new TreeMap<>();
        COUNTS.forEach((key, count) -> counts.merge(
                MessageCounts.nameOf(
                        MessageKind.of(key.message(), key.receiver()),
                        key.message().getName().replaceAll(".*[.$](?=.)|\\$$", "")),
                count.sum(),
                Long::sum));
        DATAGRAM_COUNTS.forEach(
                count -> counts.merge(MessageCounts.nameOf(MessageKind.LEASES, "Datagram"), count.sum(), Long::sum));
        return new MessageCounts(counts);
    }

    @Override
    public byte identifier() {
        return IDENTIFIER;
    }

    @Override
    public void remoteMessageSent(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {
        Key key = message instanceof ActorSelectionMessage selection
                ? new Key(
                        selection.msg().getClass(), selection.elements().last().toString())
                : new Key(message.getClass(), "");
        COUNTS.computeIfAbsent(key, any -> new LongAdder()).increment();
    }

    @Override
    public void remoteMessageReceived(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {}

    @Override
    public void remoteWriteMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {}

    @Override
    public void remoteReadMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {}
}
