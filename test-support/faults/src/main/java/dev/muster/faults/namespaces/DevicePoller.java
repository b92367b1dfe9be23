package dev.muster.faults.namespaces;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Waits until one of many devices can be read, or for {@link #wakeUp}. One thread waits, any wakes. Devices that the kernel
 * has taken away are waited for no more.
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

    /** Where the switch meets a node. */
    record Port(String node, TunDevice device) {}

    DevicePoller() {
        setPorts(List.of());
    }

    /** Waits for these from now on; for the waiting thread. */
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

    /** Those whose devices can be read, after so long at most. */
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
                // An error that would be reported again at once, for ever: a negative descriptor is passed over.
                setPollFd(index + 1, -1);
            }
        }
        return readable;
    }

    private int returnedEvents(int index) {
        return pollFds.getShort(index * POLLFD_BYTES + REVENTS_OFFSET);
    }

    /** Ends the wait that is on, or the next one. */
    void wakeUp() {
        LibC.write(wakeupFd, wakeupWriteBuffer, Long.BYTES);
    }

    @Override
    public void close() {
        LibC.close(wakeupFd);
    }
}
