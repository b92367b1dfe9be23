package dev.muster.simulation.downing;

import static dev.muster.simulation.downing.DowningWorld.MILLISECOND;

import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One TCP connection that carries data in one direction, with the timeouts of Linux. It belongs to the kernel, so it
 * keeps running while a node is paused. Its packets meet the cuts and the default delay and loss of the network.
 *
 * <p>A lost packet holds back all later data until a retransmission gets through. There is no fast retransmit, so loss
 * costs more time than it does on a busy real connection.
 */
final class TcpConnectionModel {
    private static final long MIN_DATA_TIMEOUT_NANOS = 200 * MILLISECOND;
    private static final long MAX_DATA_TIMEOUT_NANOS = 120_000 * MILLISECOND;
    private static final long SYN_TIMEOUT_NANOS = 1_000 * MILLISECOND;

    private final DowningWorld world;
    private final VirtualNetwork<SimulatedFrame> network;
    private final SimulatedDowningNode from;
    private final SimulatedDowningNode to;
    private final SplittableRandom random;
    private final List<Runnable> heldData = new ArrayList<>();
    private long lastArrivalNanos;
    private boolean isEstablished;
    private boolean isDead;
    private boolean isClosed;
    private boolean isReset;

    TcpConnectionModel(
            DowningWorld world, SimulatedDowningNode from, SimulatedDowningNode to, SplittableRandom random) {
        this.world = world;
        this.network = world.network;
        this.from = from;
        this.to = to;
        this.random = random;
    }

    /** Sends SYNs until one is answered or the connection is closed. */
    void connect(Runnable onEstablished, Runnable onRefused) {
        sendSyn(SYN_TIMEOUT_NANOS, onEstablished, onRefused);
    }

    private void sendSyn(long timeoutNanos, Runnable onEstablished, Runnable onRefused) {
        boolean hasSynArrived = !isPacketLost();
        boolean isAnswered = hasSynArrived && !isPacketLost();
        if (!isAnswered) {
            after(timeoutNanos, () -> sendSyn(2 * timeoutNanos, onEstablished, onRefused));
            return;
        }
        after(drawDelayNanos() + drawDelayNanos(), () -> {
            isEstablished = !world.isRefusedByProxy(from.nodeIndex, to.nodeIndex);
            (isEstablished ? onEstablished : onRefused).run();
        });
    }

    /** Sends data, which is represented by the action that runs when it arrives. */
    void write(Runnable onArrival) {
        heldData.add(onArrival);
        if (heldData.size() == 1) {
            transmit(MIN_DATA_TIMEOUT_NANOS + 2 * drawDelayNanos());
        }
    }

    private void transmit(long timeoutNanos) {
        if (isPacketLost()) {
            after(timeoutNanos, () -> transmit(Math.min(2 * timeoutNanos, MAX_DATA_TIMEOUT_NANOS)));
            return;
        }
        lastArrivalNanos = Math.max(lastArrivalNanos, network.nowNanos() + drawDelayNanos());
        for (Runnable onArrival : heldData) {
            network.scheduleAt(lastArrivalNanos, () -> {
                if (!isReset) {
                    onArrival.run();
                }
            });
        }
        heldData.clear();
    }

    /** Closes the connection at the sender. Held data is lost, but packets that are on their way still arrive. */
    void close() {
        isClosed = true;
    }

    /** Loses the packets that are on their way, as a reset in the middle of the path does. */
    void dropDataInFlight() {
        isReset = true;
    }

    /** Drops all further packets of this connection, without notifying either end. */
    void kill() {
        isDead = true;
    }

    boolean isEstablished() {
        return isEstablished;
    }

    boolean isDead() {
        return isDead;
    }

    boolean isClosed() {
        return isClosed;
    }

    private boolean isPacketLost() {
        return isDead
                || network.isCut(from.name, to.name)
                || network.isCut(to.name, from.name)
                || random.nextDouble() < network.defaultLinkFaults().loss();
    }

    private long drawDelayNanos() {
        return network.defaultLinkFaults().delay().drawn(random.nextLong());
    }

    private void after(long delayNanos, Runnable action) {
        network.scheduleAt(network.nowNanos() + delayNanos, () -> {
            if (!isClosed) {
                action.run();
            }
        });
    }
}
