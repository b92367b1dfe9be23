package dev.muster.faults.packet;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.link.Chance;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One direction between two nodes in a {@link PacketSwitch}. It applies the same fault model to packets as the
 * simulator applies to messages.
 */
final class PacketLink {
    /** The number of recent packets that are kept for replay. */
    static final int REPLAY_BUFFER_SIZE = 256;

    private final String to;
    private final InFlightQueue inFlight;
    private final List<Ipv4Packet> replayBuffer = new ArrayList<>(0);
    private final Map<PacketDropReason, Long> dropped = new EnumMap<>(PacketDropReason.class);
    private LinkState state = LinkState.CLEAR;
    private int nextReplaySlot;
    private long busyUntilNanos;
    private boolean isBusyTimeSet;
    private long sent;
    private long duplicated;
    private long replayed;
    private long corrupted;
    private long heldBack;
    private long arrived;

    PacketLink(String to, InFlightQueue inFlight) {
        this.to = to;
        this.inFlight = inFlight;
    }

    String to() {
        return to;
    }

    LinkState state() {
        return state;
    }

    /**
     * When the bandwidth changes, packets that are already queued keep their arrival times, but new packets do not wait
     * behind them.
     */
    void setState(LinkState newState) {
        if (!newState.faults().bandwidth().equals(state.faults().bandwidth())) {
            isBusyTimeSet = false;
        }
        state = newState;
    }

    void countSent() {
        sent++;
    }

    void countArrived() {
        arrived++;
    }

    void countDrop(PacketDropReason reason) {
        dropped.merge(reason, 1L, Long::sum);
    }

    /** Applies the link's faults to a packet and schedules the resulting copies for delivery. */
    void transmit(long nowNanos, long randomBits, Ipv4Packet packet) {
        LinkFaults faults = state.faults();
        long queuedNanos = faults.bandwidth().isLimited() ? reserveBandwidth(nowNanos, faults.bandwidth(), packet) : 0;
        if (queuedNanos < 0) {
            countDrop(PacketDropReason.QUEUE_FULL);
            return;
        }
        long departureNanos = nowNanos + queuedNanos;
        if (occurs(faults.loss(), randomBits, 1)) {
            countDrop(PacketDropReason.LOST);
        } else {
            scheduleCopy(nowNanos, departureNanos, Chance.mixed(randomBits + 2), packet);
        }
        if (occurs(faults.duplication(), randomBits, 3)) {
            duplicated++;
            scheduleCopy(nowNanos, departureNanos, Chance.mixed(randomBits + 4), packet);
        }
        if (faults.replay() > 0) {
            if (!replayBuffer.isEmpty() && occurs(faults.replay(), randomBits, 5)) {
                replayed++;
                Ipv4Packet earlier =
                        replayBuffer.get((int) Chance.below(Chance.mixed(randomBits + 6), replayBuffer.size()));
                scheduleCopy(nowNanos, nowNanos, Chance.mixed(randomBits + 7), earlier);
            }
            rememberForReplay(packet);
        }
    }

    private static boolean occurs(double probability, long randomBits, int salt) {
        return probability > 0 && Chance.unit(Chance.mixed(randomBits + salt)) < probability;
    }

    /** Returns the nanoseconds until the packet has passed the bandwidth limit, or -1 if the queue is full. */
    private long reserveBandwidth(long nowNanos, Bandwidth bandwidth, Ipv4Packet packet) {
        long waitNanos = isBusyTimeSet ? Math.max(0, busyUntilNanos - nowNanos) : 0;
        long transmitNanos = bandwidth.nanosFor(packet.length());
        if (waitNanos > 0 && waitNanos + transmitNanos > bandwidth.nanosFor(bandwidth.queueBytes())) {
            return -1;
        }
        isBusyTimeSet = true;
        busyUntilNanos = nowNanos + waitNanos + transmitNanos;
        return waitNanos + transmitNanos;
    }

    /** Schedules one copy of a packet. Delay, reordering and corruption are sampled separately for each copy. */
    private void scheduleCopy(long nowNanos, long departureNanos, long randomBits, Ipv4Packet packet) {
        LinkFaults faults = state.faults();
        long arrivalNanos = departureNanos + faults.delay().drawn(randomBits);
        if (occurs(faults.reordering().probability(), randomBits, 8)) {
            heldBack++;
            arrivalNanos += faults.reordering().byNanos();
        }
        Ipv4Packet copy = packet;
        if (occurs(faults.corruption(), randomBits, 9)) {
            corrupted++;
            copy = packet.withFlippedBit(Chance.mixed(randomBits + 10));
        }
        if (!inFlight.offer(nowNanos, arrivalNanos, this, copy)) {
            countDrop(PacketDropReason.TOO_MANY_UNDER_WAY);
        }
    }

    private void rememberForReplay(Ipv4Packet packet) {
        if (replayBuffer.size() < REPLAY_BUFFER_SIZE) {
            replayBuffer.add(packet);
        } else {
            replayBuffer.set(nextReplaySlot, packet);
            nextReplaySlot = (nextReplaySlot + 1) % REPLAY_BUFFER_SIZE;
        }
    }

    PacketLinkStats stats() {
        return new PacketLinkStats(
                sent,
                duplicated,
                replayed,
                corrupted,
                heldBack,
                arrived,
                Collections.unmodifiableSortedMap(new TreeMap<>(dropped)));
    }
}
