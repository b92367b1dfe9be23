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
 * The I/O thread of a {@link PacketSwitch}. It reads packets from all TUN devices, passes them to the switch and writes
 * the deliveries back. Other threads access the switch under a lock, between two packets. Thread safe.
 */
final class SwitchLoop implements AutoCloseable {
    /** The loop moves on to the next device after this many packets. */
    private static final int MAX_PACKETS_PER_TURN = 32;

    /** Bounds each poll, so that a lost wake-up only delays the loop instead of stopping it. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long STOP_TIMEOUT_SECONDS = 5;

    /**
     * The lock is fair because under heavy traffic the loop reacquires it immediately and would starve other threads.
     */
    private final ReentrantLock lock = new ReentrantLock(true);

    private final PacketSwitch packetSwitch;
    private final Map<String, Port> ports = new TreeMap<>();
    private final DevicePoller poller = new DevicePoller();
    private final Thread thread = new Thread(this::run, "muster-packet-switch");
    private boolean hasNewPorts;
    private boolean isClosing;
    private long failedDeviceWriteCount;
    private @Nullable Throwable failure;

    SwitchLoop(PacketSwitch packetSwitch) {
        this.packetSwitch = packetSwitch;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Adds a node and takes ownership of its device. */
    void attach(String name, int address, TunDevice device) {
        withSwitch(lockedSwitch -> {
            lockedSwitch.attach(name, address);
            hasNewPorts = true;
            ports.put(name, new Port(name, device));
            return lockedSwitch;
        });
        poller.wakeUp();
    }

    /** Applies {@code action} to the switch and immediately delivers the packets that it returns. */
    void deliverFrom(Function<PacketSwitch, List<PacketDelivery>> action) {
        withSwitch(lockedSwitch -> {
            writeToDevices(action.apply(lockedSwitch));
            return lockedSwitch;
        });
    }

    /** Applies {@code action} to the switch under the lock and returns its result. */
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

    /** Returns the number of packets that could not be written to a device. */
    long failedDeviceWriteCount() {
        return withLock(() -> failedDeviceWriteCount);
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

    /** Forwards one packet from the device, and returns false if none was waiting. */
    private boolean readPacket(Port port) {
        byte[] packet = port.device().read();
        if (packet != null) {
            writeToDevices(packetSwitch.receive(System.nanoTime(), port.node(), packet));
        }
        return packet != null;
    }

    /** Writes each packet to the device of its receiver, and returns the number of deliveries. */
    private int writeToDevices(List<PacketDelivery> deliveries) {
        for (PacketDelivery delivery : deliveries) {
            Port port = ports.get(delivery.to());
            if (port == null || !port.device().write(delivery.packet())) {
                failedDeviceWriteCount++;
            }
        }
        return deliveries.size();
    }

    /** Stops the thread and then closes the devices. */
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
            // A thread that is still running would otherwise poll a descriptor number that may be reused.
            poller.close();
        }
    }
}
