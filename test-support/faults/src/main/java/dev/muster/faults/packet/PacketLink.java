package dev.muster.faults.packet;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Chance;
import dev.muster.faults.LinkFaults;
import dev.muster.faults.LinkState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** One direction between two nodes: the same law as in the simulator, for packets in place of messages. */
final class PacketLink {
    /** Packets recorded for replay; the oldest is forgotten. */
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

    /** What waits for a bandwidth that holds no more goes on as it was, but nobody waits for it. */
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

    /** Puts a packet on its way, if its faults let it. */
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

    /** The time until the packet has passed the bottleneck, or -1 when it found the queue full. */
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

    /** One copy, with a delay and a corruption of its own. */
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
