package dev.muster.faults.packet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the sequence numbers of one TCP connection, so that the switch can forge resets that both ends accept.
 *
 * <p>An endpoint accepts a reset only if its sequence number is exactly the next one expected. If the number is merely
 * within the window, it responds with a challenge ACK that contains the right one (RFC 5961, section 3.2). Both ends
 * are therefore first sent resets with estimated numbers. Any segment that an end sends afterward is dropped and
 * answered with a reset that has the exact number.
 */
final class TcpFlow {
    private final Endpoint lower;
    private final Endpoint higher;
    private boolean isReset;
    private boolean isSilenced;
    /** The end that sent the SYN, or null if the switch has not seen it or the connection is closing. */
    private @Nullable Endpoint opener;

    /** The highest sequence and acknowledgment numbers that one end has sent. */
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

    /** Identifies a connection by its two endpoints, regardless of direction. */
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

    /**
     * Records a segment and returns whether its connection has been reset, in which case it must be dropped. A SYN
     * starts a new connection.
     */
    boolean trackAndCheckReset(TcpSegment segment) {
        Endpoint sender = segment.from() == lower.addressAndPort ? lower : higher;
        if (segment.isInitialSyn()) {
            isReset = false;
            isSilenced = false;
            opener = sender;
            lower.clear();
            higher.clear();
        } else if (segment.isReset() || segment.isFin()) {
            opener = null;
        }
        sender.recordSent(segment);
        return isReset;
    }

    /** Silences the connection if it is open and was opened from a matching port, and returns whether it was. */
    boolean silenceIfOpenedFrom(int address, IntPredicate ports) {
        boolean isSelected = !isReset
                && opener != null
                && (int) (opener.addressAndPort >> 16) == address
                && ports.test((int) (opener.addressAndPort & 0xFFFF));
        isSilenced |= isSelected;
        return isSelected;
    }

    boolean isSilenced() {
        return isSilenced;
    }

    /** Marks the connection as reset and returns the RST packets for both ends. */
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

    /**
     * Returns the reset with which to answer a segment of a reset connection, or empty if the segment is itself a
     * reset.
     */
    static Optional<Ipv4Packet> resetReplyTo(TcpSegment segment) {
        if (segment.isReset()) {
            return Optional.empty();
        }
        int sequence = segment.isAck() ? segment.acknowledgement() : 0;
        return Optional.of(TcpSegment.reset(segment.to(), segment.from(), sequence, segment.nextSequence())
                .toPacket());
    }
}
