package dev.muster.membership.wire;

import dev.muster.membership.NodeId;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides for each frame to a member whether it travels in datagrams, over Artery, or both (ADR 109).
 *
 * <pre>{@code
 *               a packet over Artery           the member acknowledges
 *               brings the member's key        a newer datagram
 * Artery only ------------------------> both ------------------------> datagrams only
 *                                            <------------------------
 *                                             an answer is overdue, here or at the member
 * }</pre>
 *
 * <p>Acknowledgments travel with the frames of the opposite direction, so they normally cost no packet. Only a request
 * has a timer. When it expires, the unacknowledged frames are copied to Artery once and marked as overdue, which makes
 * the member copy its own, in case the answer was lost. The timer follows the measured round trip, so a link that is
 * merely slow returns to datagrams alone. Each frame is delivered at most once, which also defeats replays.
 *
 * <p>Not thread safe.
 */
@Pure
public final class DatagramLane {
    /** Leaves room for the signature and for tunnels below the minimum MTU of IPv6, so that IP never fragments. */
    static final int MAX_PACKET_BYTES = 1_184;

    /** The longest header of a datagram, without the sender's host. */
    private static final int MAX_HEADER_BYTES = 64;

    /** How many frames are remembered for each member and direction. */
    private static final int WINDOW = Long.SIZE;

    private static final byte[] NONE = new byte[0];

    private final NodeId self;
    private final byte[] ownKey;
    private final long leaseNanos;
    private final long minTimeoutNanos;
    private final int partBytes;
    private final Paths paths;
    private final SortedMap<NodeId, Link> links = new TreeMap<>();

    /** Carries packets. Both paths may lose, duplicate and delay them. */
    public interface Paths {
        void sendDatagram(NodeId to, byte[] key, byte[] packet);

        void sendOverArtery(NodeId to, byte[] packet);
    }

    /** How a frame is sent. */
    public enum Mode {
        /** The member answers at once, or else the lane does at its next tick. */
        REQUEST,
        /** Nothing waits for an acknowledgment. */
        ONE_WAY,
        /** The frame must not arrive unless TCP works. */
        ARTERY_ONLY
    }

    private static final class SentFrame {
        final long sequence;
        final long sentNanos;
        final boolean needsAnswer;
        final byte[] bytes;
        boolean isOnArtery;

        SentFrame(long sequence, long sentNanos, boolean needsAnswer, byte[] bytes) {
            this.sequence = sequence;
            this.sentNanos = sentNanos;
            this.needsAnswer = needsAnswer;
            this.bytes = bytes;
        }
    }

    /** Both directions between this node and one member. */
    private static final class Link {
        final NodeId member;
        final Deque<SentFrame> unacknowledged = new ArrayDeque<>();
        byte[] key = NONE;
        long lastSent;
        long acknowledgedDatagram;
        boolean isProven;
        long timeoutNanos;

        long highestReceived;
        /** Bit n is set if the frame n below {@link #highestReceived} has been delivered. */
        long receivedBits;

        long highestReceivedDatagram;
        boolean owesAnswer;
        long partialSequence;
        final SortedMap<Integer, byte[]> parts = new TreeMap<>();

        Link(NodeId member, long timeoutNanos) {
            this.member = member;
            this.timeoutNanos = timeoutNanos;
        }
    }

    /**
     * Creates a lane without members.
     *
     * @param ownKey the key of the datagrams to this node; empty if it has no socket, and so uses only Artery
     */
    public DatagramLane(NodeId self, byte[] ownKey, long leaseNanos, Paths paths) {
        this.self = self;
        this.ownKey = ownKey.clone();
        this.leaseNanos = leaseNanos;
        this.minTimeoutNanos = leaseNanos / 12;
        this.partBytes = MAX_PACKET_BYTES - MAX_HEADER_BYTES - self.host().length();
        this.paths = paths;
    }

    /** Replaces the members. Other nodes get neither datagrams nor acknowledgments. */
    public void setMembers(Collection<NodeId> members) {
        links.keySet().retainAll(members);
        members.forEach(member -> links.computeIfAbsent(member, added -> new Link(added, minTimeoutNanos)));
    }

    /** Sends a frame, which the caller must not modify afterward. A frame to a node that is no member is dropped. */
    public void send(long nowNanos, NodeId to, byte[] frame, Mode mode) {
        Link link = links.get(to);
        if (link == null) {
            return;
        }
        SentFrame sent = new SentFrame(++link.lastSent, nowNanos, mode == Mode.REQUEST, frame);
        link.owesAnswer = false;
        link.unacknowledged.addLast(sent);
        if (link.unacknowledged.size() > WINDOW) {
            link.unacknowledged.removeFirst();
        }
        int partCount = Math.max(1, (frame.length + partBytes - 1) / partBytes);
        boolean usesDatagrams = mode != Mode.ARTERY_ONLY && link.key.length > 0 && partCount <= LanePacket.MAX_PARTS;
        for (int part = 0; usesDatagrams && part < partCount; part++) {
            byte[] payload =
                    Arrays.copyOfRange(frame, part * partBytes, Math.min(frame.length, (part + 1) * partBytes));
            paths.sendDatagram(to, link.key, encode(nowNanos, link, sent, NONE, part, partCount, payload));
        }
        if (!usesDatagrams || !link.isProven) {
            sendOverArtery(nowNanos, link, sent);
        }
    }

    /** Handles a packet, and returns its frame if that is complete, new and from a member. */
    public Optional<byte[]> receive(long nowNanos, LanePacket packet, boolean isDatagram) {
        Link link = links.get(packet.from());
        if (link == null || packet.toUid() != self.uid()) {
            return Optional.empty();
        }
        byte[] frame = packet.payload();
        if (packet.partCount() > 1) {
            if (!addPart(link, packet)) {
                return Optional.empty();
            }
            frame = takeParts(link);
        }
        if (isDatagram) {
            link.highestReceivedDatagram = Math.max(link.highestReceivedDatagram, packet.sequence());
        } else if (ownKey.length > 0) {
            link.key = packet.key();
        }
        boolean isNew = markReceived(link, packet.sequence());
        if (isNew || !isDatagram) { // Anyone on the network can replay a datagram.
            onAcknowledged(nowNanos, link, packet);
            if (packet.isOverdue()) {
                link.isProven = false; // The answer that follows must arrive, whichever direction has failed.
                fallBack(nowNanos, link);
            }
        }
        link.owesAnswer |= isNew && packet.needsAnswer() && link.key.length > 0;
        return isNew && frame.length > 0 ? Optional.of(frame) : Optional.empty();
    }

    /** Sends the answers and copies that are due. Call this several times per renewal interval. */
    public void tick(long nowNanos) {
        for (Link link : links.values()) {
            if (isOverdue(nowNanos, link)) {
                fallBack(nowNanos, link);
            }
            if (link.owesAnswer) {
                send(nowNanos, link.member, NONE, Mode.ONE_WAY);
            }
        }
    }

    private void onAcknowledged(long nowNanos, Link link, LanePacket packet) {
        if (packet.acknowledgedDatagram() > link.acknowledgedDatagram) {
            link.acknowledgedDatagram = packet.acknowledgedDatagram();
            link.isProven = true;
        }
        long roundTripNanos = -1;
        while (!link.unacknowledged.isEmpty() && link.unacknowledged.getFirst().sequence <= packet.acknowledged()) {
            SentFrame sent = link.unacknowledged.removeFirst();
            if (sent.needsAnswer && sent.sequence <= link.acknowledgedDatagram) {
                roundTripNanos = nowNanos - sent.sentNanos;
            }
        }
        if (roundTripNanos >= 0) {
            long timeoutNanos = Math.max(2 * roundTripNanos, link.timeoutNanos * 3 / 4);
            link.timeoutNanos = Math.max(minTimeoutNanos, Math.min(timeoutNanos, 4 * leaseNanos));
        }
    }

    private static boolean isOverdue(long nowNanos, Link link) {
        for (SentFrame sent : link.unacknowledged) {
            if (sent.needsAnswer) {
                return nowNanos - sent.sentNanos >= link.timeoutNanos;
            }
        }
        return false;
    }

    /** Withdraws the proof if any frame has only been sent in datagrams, and copies those that may still be useful. */
    private void fallBack(long nowNanos, Link link) {
        for (SentFrame sent : link.unacknowledged) {
            if (!sent.isOnArtery) {
                link.isProven = false;
                sent.isOnArtery = true;
                if (nowNanos - sent.sentNanos < leaseNanos || sent.sequence == link.lastSent) {
                    sendOverArtery(nowNanos, link, sent);
                }
            }
        }
    }

    private void sendOverArtery(long nowNanos, Link link, SentFrame sent) {
        sent.isOnArtery = true;
        paths.sendOverArtery(link.member, encode(nowNanos, link, sent, ownKey, 0, 1, sent.bytes));
    }

    private byte[] encode(
            long nowNanos, Link link, SentFrame sent, byte[] key, int part, int partCount, byte[] payload) {
        // The member's key was lost with its first packet, so it must use Artery once more.
        boolean lacksKey = link.key.length == 0 && link.highestReceivedDatagram > 0;
        return new LanePacket(
                        self,
                        link.member.uid(),
                        sent.sequence,
                        link.highestReceived,
                        link.highestReceivedDatagram,
                        sent.needsAnswer,
                        lacksKey || isOverdue(nowNanos, link),
                        key,
                        part,
                        partCount,
                        payload)
                .encode();
    }

    /** Returns whether the frame is now complete. Only the newest incomplete frame is kept. */
    private static boolean addPart(Link link, LanePacket packet) {
        if (packet.sequence() > link.partialSequence) {
            link.partialSequence = packet.sequence();
            link.parts.clear();
        }
        if (packet.sequence() != link.partialSequence) {
            return false;
        }
        link.parts.put(packet.part(), packet.payload());
        return link.parts.size() == packet.partCount();
    }

    private static byte[] takeParts(Link link) {
        byte[] frame = NONE;
        for (byte[] part : link.parts.values()) {
            frame = Arrays.copyOf(frame, frame.length + part.length);
            System.arraycopy(part, 0, frame, frame.length - part.length, part.length);
        }
        link.parts.clear();
        return frame;
    }

    /** Returns whether the frame is new. One that has left the window counts as a duplicate. */
    private static boolean markReceived(Link link, long sequence) {
        long age = link.highestReceived - sequence;
        if (age < 0) {
            link.receivedBits = (-age < WINDOW ? link.receivedBits << -age : 0) | 1;
            link.highestReceived = sequence;
            return true;
        }
        if (age >= WINDOW || (link.receivedBits >>> age & 1) != 0) {
            return false;
        }
        link.receivedBits |= 1L << age;
        return true;
    }
}
