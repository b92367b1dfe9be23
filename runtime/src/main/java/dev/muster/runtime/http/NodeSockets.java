package dev.muster.runtime.http;

import dev.muster.membership.log.OneLineLogger;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/** What the HTTP servers of one node share for the WebSockets of pages. Thread safe. */
public final class NodeSockets implements Extension {
    private static final Logger LOG = OneLineLogger.of(HttpServer.class);

    private static final AbstractExtensionId<NodeSockets> ID = new AbstractExtensionId<>() {
        @Override
        public NodeSockets createExtension(ExtendedActorSystem system) {
            return new NodeSockets(new SocketTickets(system));
        }
    };

    private final SocketTickets tickets;
    private final Map<SocketFallback, AtomicLong> fallbacks = new ConcurrentHashMap<>();

    private NodeSockets(SocketTickets tickets) {
        this.tickets = tickets;
    }

    public static NodeSockets of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Creates an instance for a server that runs without a node. */
    public static NodeSockets standalone() {
        return new NodeSockets(new SocketTickets(null));
    }

    SocketTickets tickets() {
        return tickets;
    }

    /** Counts a stream, and explains the first one of each reason. */
    void recordFallback(SocketFallback reason) {
        if (fallbacks.computeIfAbsent(reason, unused -> new AtomicLong()).getAndIncrement() == 0) {
            LOG.info(
                    "A stream has an HTTP connection of its own instead of sharing a WebSocket, because {}."
                            + " Further ones are only counted, in muster_event_stream_fallbacks_total with the reason [{}]",
                    reason.explanation(),
                    reason.label());
        }
    }

    /** Returns the number of streams that have used HTTP instead of a socket, by reason. */
    public Map<String, Long> fallbacksByReason() {
        Map<String, Long> counts = new TreeMap<>();
        for (SocketFallback reason : SocketFallback.values()) {
            counts.put(
                    reason.label(),
                    fallbacks.getOrDefault(reason, new AtomicLong()).get());
        }
        return counts;
    }
}
