package dev.muster.faults.packet;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** The packets under way on all links, by the instant at which they arrive, then in the order they were sent. */
final class InFlightQueue {
    private final int capacity;
    private final PriorityQueue<InFlightPacket> packets = new PriorityQueue<>();
    private long nextSequence;

    /** One packet under way. */
    record InFlightPacket(long arrivalNanos, long sequence, PacketLink link, Ipv4Packet packet)
            implements Comparable<InFlightPacket> {
        @Override
        public int compareTo(InFlightPacket other) {
            int byTime = Long.compare(arrivalNanos - other.arrivalNanos, 0);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    InFlightQueue(int capacity) {
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity must be at least 1, was " + capacity);
        }
        this.capacity = capacity;
    }

    /** Whether there was room; one that arrives at once needs none. */
    boolean offer(long nowNanos, long arrivalNanos, PacketLink link, Ipv4Packet packet) {
        if (packets.size() >= capacity && arrivalNanos - nowNanos > 0) {
            return false;
        }
        packets.add(new InFlightPacket(arrivalNanos, nextSequence++, link, packet));
        return true;
    }

    /** The next that has arrived, which is no longer under way. */
    @Nullable
    InFlightPacket pollArrived(long nowNanos) {
        InFlightPacket next = packets.peek();
        return next != null && nowNanos - next.arrivalNanos >= 0 ? packets.poll() : null;
    }

    /** How long until one arrives; {@link Long#MAX_VALUE} if none is under way. */
    long nanosUntilNextArrival(long nowNanos) {
        InFlightPacket next = packets.peek();
        return next == null ? Long.MAX_VALUE : Math.max(0, next.arrivalNanos - nowNanos);
    }

    int size() {
        return packets.size();
    }
}
