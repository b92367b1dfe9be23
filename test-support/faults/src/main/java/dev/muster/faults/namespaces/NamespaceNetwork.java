package dev.muster.faults.namespaces;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.packet.PacketSwitch;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;

/**
 * A network in which each node has its own Linux network namespace, and every packet between two nodes passes through a
 * switch in this JVM.
 *
 * <p>Each namespace has a loopback device and a TUN device that this JVM reads and writes. Nothing is added to the
 * host: no bridges, routes, addresses or names. The nodes can reach only each other. The TUN devices disappear with
 * this JVM, and a namespace disappears once this JVM and all processes in the namespace have exited.
 *
 * <p>Addresses come from the benchmarking range 198.18.0.0/15 (RFC 2544), and every node uses port 25520. Separate
 * networks use the same addresses but are isolated from each other. The MTU is 1500 bytes. Delays are sampled per
 * packet, so a delay range reorders packets, which TCP treats as loss and slows down for, as on a real network. No
 * packets are delivered while this JVM is paused.
 *
 * <p>Thread safe.
 */
public final class NamespaceNetwork implements FaultyNetwork {
    /** The port on which every node listens. */
    public static final int PORT = 25_520;

    private static final int MAX_NODES = 250;
    private static final int MTU_BYTES = 1500;
    /** About 50 MB of full-size packets. */
    private static final int MAX_IN_FLIGHT_PACKETS = 32_768;

    private static final AtomicInteger DEVICE_COUNTER = new AtomicInteger();

    private final SwitchLoop loop;
    private final Map<String, Attachment> attachments = new LinkedHashMap<>();
    private final Map<String, LinuxNamespace> namespaces = new LinkedHashMap<>();
    private boolean isClosed;

    private NamespaceNetwork(SwitchLoop loop) {
        this.loop = loop;
    }

    /**
     * Returns the reason why this machine does not support the network, phrased to follow "because", or empty if it
     * does. Each call repeats the check, which takes a few milliseconds.
     */
    public static Optional<String> unavailable() {
        return NamespaceRequirements.findUnmet();
    }

    /**
     * Opens a network without nodes.
     *
     * @param seed the seed for all random decisions about packets
     * @throws IOException if the network is {@linkplain #unavailable unavailable} on this machine
     */
    public static NamespaceNetwork open(long seed) throws IOException {
        Optional<String> reason = unavailable();
        if (reason.isPresent()) {
            throw new IOException("Network namespaces cannot be used, because " + reason.get());
        }
        SwitchLoop loop = new SwitchLoop(new PacketSwitch(new SplittableRandom(seed), MAX_IN_FLIGHT_PACKETS));
        loop.start();
        return new NamespaceNetwork(loop);
    }

    @Override
    public NetworkMode mode() {
        return NetworkMode.NAMESPACES;
    }

    /** Always returns empty, because this network supports every link fault. */
    @Override
    public Optional<String> cannot(FaultKind kind) {
        return Optional.empty();
    }

    /**
     * {@inheritDoc}
     *
     * <p>At most 250 nodes can be attached. The command prefix runs the node's command in the namespace without an
     * intermediate process.
     */
    @Override
    public synchronized Attachment attach(String name) throws IOException {
        requireOpen();
        Attachment existing = attachments.get(name);
        if (existing != null) {
            return existing;
        }
        if (attachments.size() == MAX_NODES) {
            throw new IOException(
                    "Cannot attach " + name + ": the network already has the maximum of " + MAX_NODES + " nodes");
        }
        LinuxNamespace namespace = LinuxNamespace.create();
        TunDevice device = null;
        try {
            device = TunDevice.open(
                    "mtun" + ProcessHandle.current().pid() + "_" + DEVICE_COUNTER.incrementAndGet() % 1000);
            return attach(name, namespace, device);
        } catch (IOException | RuntimeException failed) {
            if (device != null) {
                device.close();
            }
            namespace.close();
            throw failed;
        }
    }

    private Attachment attach(String name, LinuxNamespace namespace, TunDevice device) throws IOException {
        int number = attachments.size() + 1;
        String host = "198.18.0." + number;
        namespace.installDevice(device, host + "/16", MTU_BYTES);
        Attachment attachment = new Attachment(host, PORT, host, PORT, namespace.commandPrefix());
        loop.attach(name, 198 << 24 | 18 << 16 | number, device);
        namespaces.put(name, namespace);
        attachments.put(name, attachment);
        return attachment;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("The network is closed");
        }
    }

    @Override
    public void set(Direction direction, LinkState state) {
        loop.withSwitch(packetSwitch -> {
            packetSwitch.setState(direction, state);
            return packetSwitch;
        });
    }

    /**
     * {@inheritDoc}
     *
     * <p>The resets are delivered even if both directions are cut, and any later segment of such a connection is
     * answered with another reset.
     */
    @Override
    public void reset(String first, String second) {
        loop.deliverFrom(packetSwitch -> packetSwitch.reset(first, second));
    }

    @Override
    public int silenceConnections(Direction direction, IntPredicate sourcePorts) {
        return loop.withSwitch(packetSwitch -> packetSwitch.silence(direction, sourcePorts));
    }

    @Override
    public String describe() {
        return loop.withSwitch(LinkReport::format) + ", rejected by the kernel " + loop.failedDeviceWriteCount() + "\n";
    }

    /**
     * {@inheritDoc}
     *
     * <p>A process that still runs in a namespace keeps that namespace alive, without connectivity, until it exits.
     */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            loop.close();
            namespaces.values().forEach(LinuxNamespace::close);
        }
    }
}
