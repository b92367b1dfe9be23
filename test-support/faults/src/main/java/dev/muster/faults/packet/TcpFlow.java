package dev.muster.faults.packet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One TCP connection as it looks from between its ends: enough to break it in a way that both believe.
 *
 * <p>An end believes a reset only if its sequence number is exactly the next one it expects; to one that is merely in its
 * window it answers with an acknowledgement that names the right one (RFC 5961, section 3.2). So both ends are sent a
 * reset that guesses, and whatever an end still sends is dropped and answered with a reset that cannot miss.
 */
final class TcpFlow {
    private final Endpoint lower;
    private final Endpoint higher;
    private boolean isReset;

    /** What one end has said. */
    private static final class Endpoint {
        final long addressAndPort;
        boolean hasSent;
        boolean hasAcknowledged;
        int nextSequence;
        int acknowledged;

        Endpoint(long addressAndPort) {
            this.addressAndPort = addressAndPort;
        }

        void recordSent(TcpSegment segment) {
            if (!hasSent || segment.nextSequence() - nextSequence > 0) {
                nextSequence = segment.nextSequence();
                hasSent = true;
            }
            if (segment.isAck() && (!hasAcknowledged || segment.acknowledgement() - acknowledged > 0)) {
                acknowledged = segment.acknowledgement();
                hasAcknowledged = true;
            }
        }

        void clear() {
            hasSent = false;
            hasAcknowledged = false;
        }
    }

    /** Which connection: the same for both directions. */
    record Key(long lower, long higher) {
        static Key of(TcpSegment segment) {
            return new Key(Math.min(segment.from(), segment.to()), Math.max(segment.from(), segment.to()));
        }

        boolean isBetween(int firstAddress, int secondAddress) {
            int low = (int) (lower >> 16);
            int high = (int) (higher >> 16);
            return (low == firstAddress && high == secondAddress) || (low == secondAddress && high == firstAddress);
        }
    }

    TcpFlow(Key key) {
        this.lower = new Endpoint(key.lower());
        this.higher = new Endpoint(key.higher());
    }

    /** Takes note of a segment; whether it belongs to a connection that has been broken, and must not pass. */
    boolean trackAndCheckReset(TcpSegment segment) {
        if (segment.isInitialSyn()) {
            isReset = false;
            lower.clear();
            higher.clear();
        }
        (segment.from() == lower.addressAndPort ? lower : higher).recordSent(segment);
        return isReset;
    }

    /** Breaks it; what tells both ends. */
    List<Ipv4Packet> forceReset() {
        isReset = true;
        List<Ipv4Packet> resets = new ArrayList<>();
        addResetsFor(lower, higher, resets);
        addResetsFor(higher, lower, resets);
        return resets;
    }

    private static void addResetsFor(Endpoint receiver, Endpoint peer, List<Ipv4Packet> resets) {
        if (receiver.hasAcknowledged || !peer.hasSent) {
            resets.add(resetPacket(peer, receiver, receiver.acknowledged));
        }
        if (peer.hasSent && peer.nextSequence != receiver.acknowledged) {
            resets.add(resetPacket(peer, receiver, peer.nextSequence));
        }
    }

    private static Ipv4Packet resetPacket(Endpoint from, Endpoint to, int sequence) {
        return TcpSegment.reset(from.addressAndPort, to.addressAndPort, sequence, to.nextSequence)
                .toPacket();
    }

    /** The reset for the sender of a segment of a connection that has been broken. */
    static Optional<Ipv4Packet> resetReplyTo(TcpSegment segment) {
        if (segment.isReset()) {
            return Optional.empty();
        }
        int sequence = segment.isAck() ? segment.acknowledgement() : 0;
        return Optional.of(TcpSegment.reset(segment.to(), segment.from(), sequence, segment.nextSequence())
                .toPacket());
    }
}
