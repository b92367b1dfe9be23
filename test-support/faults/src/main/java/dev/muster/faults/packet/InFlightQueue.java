package dev.muster.faults.packet;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** The in-flight packets of all links, ordered by arrival time and then by the order in which they were sent. */
final class InFlightQueue {
    private final int capacity;
    private final PriorityQueue<InFlightPacket> packets = new PriorityQueue<>();
    private long nextSequence;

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

    /** Adds a packet, or returns false if the queue is full. A packet that is due immediately is always accepted. */
    boolean offer(long nowNanos, long arrivalNanos, PacketLink link, Ipv4Packet packet) {
        if (packets.size() >= capacity && arrivalNanos - nowNanos > 0) {
            return false;
        }
        packets.add(new InFlightPacket(arrivalNanos, nextSequence++, link, packet));
        return true;
    }

    /** Removes and returns the next packet whose arrival time has come, or null if there is none. */
    @Nullable
    InFlightPacket pollArrived(long nowNanos) {
        InFlightPacket next = packets.peek();
        return next != null && nowNanos - next.arrivalNanos >= 0 ? packets.poll() : null;
    }

    /** Returns {@link Long#MAX_VALUE} if no packet is in flight. */
    long nanosUntilNextArrival(long nowNanos) {
        InFlightPacket next = packets.peek();
        return next == null ? Long.MAX_VALUE : Math.max(0, next.arrivalNanos - nowNanos);
    }

    int size() {
        return packets.size();
    }
}
