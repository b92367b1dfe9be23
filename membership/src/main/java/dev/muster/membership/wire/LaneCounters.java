package dev.muster.membership.wire;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Counts the packets of a node's {@link DatagramLane}. It can still be read after the node has stopped. Thread safe.
 *
 * @param bytesSent the size of the sent datagrams, without the headers of UDP and IP
 * @param datagramsDropped those that could not be sent, had no valid signature or exceeded the queue
 */
public record LaneCounters(
        LongAdder datagramsSent,
        LongAdder bytesSent,
        LongAdder datagramsReceived,
        LongAdder datagramsDropped,
        LongAdder arteryFramesSent)
        implements Extension {
    private static final PerSystemExtensionId<LaneCounters> ID = new PerSystemExtensionId<>(system ->
            new LaneCounters(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder()));

    public static LaneCounters of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }
}
