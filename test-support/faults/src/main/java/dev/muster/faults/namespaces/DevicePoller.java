package dev.muster.faults.namespaces;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Waits with ppoll(2) until a TUN device is readable or {@link #wakeUp} is called. One thread polls, and any thread may
 * wake it. A device that the kernel has removed is no longer polled.
 */
final class DevicePoller implements AutoCloseable {
    private static final int POLLFD_BYTES = 8;
    private static final int EVENTS_OFFSET = 4;
    private static final int REVENTS_OFFSET = 6;

    private final int wakeupFd = LibC.eventfd(0, LibC.O_NONBLOCK | LibC.O_CLOEXEC);
    private final ByteBuffer wakeupWriteBuffer =
            LibC.allocateNativeBuffer(Long.BYTES).putLong(0, 1);
    private final ByteBuffer wakeupReadBuffer = LibC.allocateNativeBuffer(Long.BYTES);
    private final ByteBuffer timeout = LibC.allocateNativeBuffer(2 * Long.BYTES);
    private List<Port> ports = new ArrayList<>();
    private ByteBuffer pollFds = LibC.allocateNativeBuffer(POLLFD_BYTES);

    /** A port of the switch: the TUN device of one node. */
    record Port(String node, TunDevice device) {}

    DevicePoller() {
        setPorts(List.of());
    }

    /** Replaces the set of polled ports. Must be called on the polling thread. */
    void setPorts(List<Port> newPorts) {
        ports = new ArrayList<>(newPorts);
        pollFds = LibC.allocateNativeBuffer(POLLFD_BYTES * (ports.size() + 1));
        setPollFd(0, wakeupFd);
        for (int index = 0; index < ports.size(); index++) {
            setPollFd(index + 1, ports.get(index).device().descriptor());
        }
    }

    private void setPollFd(int index, int descriptor) {
        pollFds.putInt(index * POLLFD_BYTES, descriptor);
        pollFds.putShort(index * POLLFD_BYTES + EVENTS_OFFSET, LibC.POLLIN);
    }

    /** Blocks until a device is readable, a wake-up arrives or the timeout expires, and returns the readable ports. */
    List<Port> awaitReadable(long timeoutNanos) {
        timeout.putLong(0, timeoutNanos / 1_000_000_000).putLong(Long.BYTES, timeoutNanos % 1_000_000_000);
        List<Port> readable = new ArrayList<>();
        if (LibC.ppoll(pollFds, ports.size() + 1L, timeout, null) <= 0) {
            return readable;
        }
        if (returnedEvents(0) != 0) {
            LibC.read(wakeupFd, wakeupReadBuffer, Long.BYTES);
        }
        for (int index = 0; index < ports.size(); index++) {
            int events = returnedEvents(index + 1);
            if ((events & LibC.POLLIN) != 0) {
                readable.add(ports.get(index));
            } else if (events != 0) {
                // The error would be reported again on every call, so disable the entry; ppoll ignores negative
                // descriptors.
                setPollFd(index + 1, -1);
            }
        }
        return readable;
    }

    private int returnedEvents(int index) {
        return pollFds.getShort(index * POLLFD_BYTES + REVENTS_OFFSET);
    }

    /** Makes the current or the next poll return immediately. */
    void wakeUp() {
        LibC.write(wakeupFd, wakeupWriteBuffer, Long.BYTES);
    }

    @Override
    public void close() {
        LibC.close(wakeupFd);
    }
}
