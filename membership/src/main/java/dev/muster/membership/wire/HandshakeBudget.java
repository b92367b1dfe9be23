package dev.muster.membership.wire;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the handshakes that a node repeats: one per second for each address, and eight per second in total. A refused
 * handshake is not remembered, because the next frame to that address requests it again. Not thread safe.
 *
 * @param <P> the address of a peer
 */
@Pure
final class HandshakeBudget<P> {
    private static final long WINDOW_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MAX_HANDSHAKES_PER_WINDOW = 8;

    private final Map<P, Long> recentNanosByPeer = new LinkedHashMap<>();

    /** Takes the permit for a handshake with the peer, if there is one. */
    boolean tryRepeat(long nowNanos, P peer) {
        recentNanosByPeer.values().removeIf(sentNanos -> nowNanos - sentNanos >= WINDOW_NANOS);
        return recentNanosByPeer.size() < MAX_HANDSHAKES_PER_WINDOW
                && recentNanosByPeer.putIfAbsent(peer, nowNanos) == null;
    }
}
