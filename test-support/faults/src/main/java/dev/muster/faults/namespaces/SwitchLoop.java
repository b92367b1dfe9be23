package dev.muster.faults.namespaces;

import dev.muster.faults.machine.ResourceCleanup;
import dev.muster.faults.namespaces.DevicePoller.Port;
import dev.muster.faults.packet.PacketDelivery;
import dev.muster.faults.packet.PacketSwitch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One thread that reads all devices, asks the switch, and writes what arrives. Whoever asks the switch something waits until
 * the packet at hand is done. Thread safe.
 */
final class SwitchLoop implements AutoCloseable {
    /** After so many packets of one device it is the turn of the next. */
    private static final int MAX_PACKETS_PER_TURN = 32;

    /** Waits are no longer, so that a lost wake-up would be a delay and not a stop. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long STOP_TIMEOUT_SECONDS = 5;

    /** Fair, because under heavy traffic the loop takes it again as soon as it has left it. */
    private final ReentrantLock lock = new ReentrantLock(true);

    private final PacketSwitch packetSwitch;
    private final Map<String, Port> ports = new TreeMap<>();
    private final DevicePoller poller = new DevicePoller();
    private final Thread thread = new Thread(this::run, "muster-packet-switch");
    private boolean hasNewPorts;
    private boolean isClosing;
    private long rejectedPackets;
    private @Nullable Throwable failure;

    SwitchLoop(PacketSwitch packetSwitch) {
        this.packetSwitch = packetSwitch;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Adds a node, whose device it closes in the end. */
    void attach(String name, int address, TunDevice device) {
        withSwitch(lockedSwitch -> {
            lockedSwitch.attach(name, address);
            hasNewPorts = true;
            ports.put(name, new Port(name, device));
            return lockedSwitch;
        });
        poller.wakeUp();
    }

    /** What the switch says to this; packets arrive at once. */
    void deliverFrom(Function<PacketSwitch, List<PacketDelivery>> action) {
        withSwitch(lockedSwitch -> {
            writeToDevices(action.apply(lockedSwitch));
            return lockedSwitch;
        });
    }

    /** What the switch says to this. */
    <T> T withSwitch(Function<PacketSwitch, T> action) {
        return withLock(() -> {
            if (failure != null) {
                throw new IllegalStateException("The packet switch has failed", failure);
            }
            if (isClosing) {
                throw new IllegalStateException("The network is closed");
            }
            return action.apply(packetSwitch);
        });
    }

    private <T extends @Nullable Object> T withLock(Supplier<T> work) {
        lock.lock();
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }

    /** How many packets the kernel did not take. */
    long rejectedPackets() {
        return withLock(() -> rejectedPackets);
    }

    private void run() {
        try {
            while (refreshPortsIfOpen()) {
                poller.awaitReadable(pollTimeoutNanos()).forEach(this::readBatch);
                withLock(() -> writeToDevices(packetSwitch.tick(System.nanoTime())));
            }
        } catch (RuntimeException | Error failed) {
            withLock(() -> failure = failed);
        }
    }

    private boolean refreshPortsIfOpen() {
        return withLock(() -> {
            if (hasNewPorts) {
                poller.setPorts(new ArrayList<>(ports.values()));
                hasNewPorts = false;
            }
            return !isClosing;
        });
    }

    private long pollTimeoutNanos() {
        return Math.min(MAX_WAIT_NANOS, withLock(() -> packetSwitch.nanosUntilNextArrival(System.nanoTime())));
    }

    private void readBatch(Port port) {
        int count = 0;
        while (count < MAX_PACKETS_PER_TURN && withLock(() -> !isClosing && readPacket(port))) {
            count++;
        }
    }

    /** Whether there was one. */
    private boolean readPacket(Port port) {
        byte[] packet = port.device().read();
        if (packet != null) {
            writeToDevices(packetSwitch.receive(System.nanoTime(), port.node(), packet));
        }
        return packet != null;
    }

    /** How many there were. */
    private int writeToDevices(List<PacketDelivery> deliveries) {
        for (PacketDelivery delivery : deliveries) {
            Port port = ports.get(delivery.to());
            if (port == null || !port.device().write(delivery.packet())) {
                rejectedPackets++;
            }
        }
        return deliveries.size();
    }

    /** Ends the thread, then closes the devices. */
    @Override
    public void close() {
        withLock(() -> isClosing = true);
        poller.wakeUp();
        boolean hasThreadExited = ResourceCleanup.joinUninterruptibly(thread, STOP_TIMEOUT_SECONDS);
        withLock(() -> {
            ports.values().forEach(port -> port.device().close());
            ports.clear();
            return ports;
        });
        if (hasThreadExited) {
            // Else it would wait for a descriptor whose number is soon somebody else's.
            poller.close();
        }
    }
}
