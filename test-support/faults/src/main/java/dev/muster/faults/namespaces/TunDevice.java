package dev.muster.faults.namespaces;

import dev.muster.faults.packet.Ipv4Packet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A Linux TUN device, through which this JVM reads and writes IP packets, one per call and without a link-layer header.
 * The kernel removes the device when it is closed or the JVM exits. Not thread safe.
 */
final class TunDevice implements AutoCloseable {
    static final String CLONE_DEVICE_PATH = "/dev/net/tun";

    /** IFNAMSIZ minus the terminating zero. */
    private static final int MAX_NAME_LENGTH = 15;

    private static final long TUNSETIFF = 0x400454CAL;
    private static final short IFF_TUN = 1;
    private static final short IFF_NO_PI = 0x1000;
    private static final int IFREQ_BYTES = 40;
    private static final int MAX_PACKET_BYTES = 65_536;

    private final String name;
    private final int descriptor;
    private final ByteBuffer buffer = LibC.allocateNativeBuffer(MAX_PACKET_BYTES);

    private TunDevice(String name, int descriptor) {
        this.name = name;
        this.descriptor = descriptor;
    }

    /** Creates a device in the network namespace of this JVM. */
    static TunDevice open(String name) throws IOException {
        byte[] ascii = name.getBytes(StandardCharsets.US_ASCII);
        if (ascii.length > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "name must have at most " + MAX_NAME_LENGTH + " characters, was " + name);
        }
        int descriptor = LibC.open(CLONE_DEVICE_PATH, LibC.O_RDWR | LibC.O_NONBLOCK | LibC.O_CLOEXEC);
        if (descriptor < 0) {
            throw new IOException("Failed to open " + CLONE_DEVICE_PATH + ": " + LibC.lastError());
        }
        ByteBuffer request =
                LibC.allocateNativeBuffer(IFREQ_BYTES).put(ascii).putShort(16, (short) (IFF_TUN | IFF_NO_PI));
        if (LibC.ioctl(descriptor, TUNSETIFF, request.rewind()) < 0) {
            String error = LibC.lastError();
            LibC.close(descriptor);
            throw new IOException("Failed to create the TUN device " + name + ": " + error);
        }
        return new TunDevice(name, descriptor);
    }

    String name() {
        return name;
    }

    int descriptor() {
        return descriptor;
    }

    /** Returns the next packet that was sent through the device, or null if none is waiting. Does not block. */
    byte @Nullable [] read() {
        long length = LibC.read(descriptor, buffer.clear(), MAX_PACKET_BYTES);
        if (length <= 0) {
            return null;
        }
        byte[] packet = new byte[(int) length];
        buffer.get(packet);
        return packet;
    }

    /** Injects a packet as if the device had received it, and returns whether the kernel accepted it. */
    boolean write(Ipv4Packet packet) {
        packet.writeTo(buffer.clear());
        return LibC.write(descriptor, buffer.flip(), packet.length()) == packet.length();
    }

    @Override
    public void close() {
        LibC.close(descriptor);
    }
}
