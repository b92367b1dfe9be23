package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.pekko.Artery;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import dev.muster.membership.wire.DatagramLane;
import dev.muster.membership.wire.FrameDropReason;
import dev.muster.membership.wire.LaneCounters;
import dev.muster.membership.wire.LanePacket;
import dev.muster.membership.wire.LaneSocket;
import dev.muster.membership.wire.MalformedFrameException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Connects {@link DowningActor} to the network through a {@link DatagramLane}. The actor's thread writes the datagrams
 * itself, and leaves Artery and name resolution to the {@link DowningAssistant}. One more thread reads the datagrams and
 * sends the actor its ticks. Only the actor may call this class.
 */
final class LeaseTransport implements DatagramLane.Paths {
    private static final String READER_THREAD = "muster-lease-reader";
    private static final String TEST_MODE_KEY = "pekko.remote.artery.advanced.test-mode";
    private static final Pattern IP_LITERAL = Pattern.compile("[0-9]+(\\.[0-9]+){3}|.*:.*");
    private static final long LOOKUP_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();
    private static final int MAX_QUEUED_DATAGRAMS = 16_384;

    private final NodeId self;
    private final LeaseCodec codec;
    private final ControlTransport artery;
    private final Executor assistant;
    private final Executor blockingExecutor;
    private final LaneCounters counters;
    private final LaneSocket socket;
    private final DatagramLane lane;
    private final Map<NodeId, MemberAddress> addresses = new ConcurrentHashMap<>();
    private final AtomicInteger queuedDatagrams = new AtomicInteger();
    private final AtomicBoolean isTickQueued = new AtomicBoolean();

    private static final class MemberAddress {
        volatile @Nullable InetSocketAddress resolved;

        /** Confined to the assistant. */
        long nextLookupNanos = System.nanoTime();
    }

    LeaseTransport(ExtendedActorSystem system, DowningActor.Setup setup, Executor assistant) {
        this.self = setup.self();
        this.codec = setup.codec();
        this.artery = setup.transport();
        this.assistant = assistant;
        this.blockingExecutor = setup.probeExecutor();
        this.counters = LaneCounters.of(system);
        this.socket = openSocket(system);
        this.lane =
                new DatagramLane(self, socket.key(), setup.settings().lease().toNanos(), this);
        system.registerOnTermination(socket::close);
    }

    private static LaneSocket openSocket(ExtendedActorSystem system) {
        // In test mode, Artery drops messages to simulate partitions, and datagrams would bypass them.
        InetSocketAddress address = Artery.of(system)
                .filter(transport -> !system.settings().config().getBoolean(TEST_MODE_KEY))
                .map(Artery::bindAddress)
                .orElse(null);
        return LaneSocket.open(
                address,
                failure -> OneLineLogger.of(LeaseTransport.class)
                        .warn(
                                "Failed to bind UDP port [{}]: {}. Leases use TCP instead, where other traffic can delay them."
                                        + " Free that port for UDP and restart the node.",
                                address,
                                failure.toString()));
    }

    /** Starts the thread that sends {@code actor} its datagrams and ticks. If that thread fails, so does the actor. */
    void startReader(NodeThreads threads, ActorRef<DowningActor.Command> actor, Duration tickInterval) {
        LaneSocket.Listener listener = new LaneSocket.Listener() {
            @Override
            public void onPacket(byte[] packet) {
                if (queuedDatagrams.get() < MAX_QUEUED_DATAGRAMS) {
                    queuedDatagrams.incrementAndGet();
                    actor.tell(new DowningActor.DatagramReceived(packet));
                } else {
                    counters.datagramsDropped().increment();
                }
            }

            @Override
            public void onRejected() {
                counters.datagramsDropped().increment();
            }

            @Override
            public void onTick() {
                if (isTickQueued.compareAndSet(false, true)) {
                    actor.tell(DowningActor.Timer.TICK);
                }
            }
        };
        Runnable read = () -> {
            try {
                socket.readUntilClosed(tickInterval, listener);
            } catch (RuntimeException | Error failure) {
                actor.tell((DowningActor.Input) (downing, nowNanos) -> {
                    throw new IllegalStateException("Thread " + READER_THREAD + " has failed", failure);
                });
            }
        };
        threads.newThread(READER_THREAD, read).start();
    }

    void setMembers(Set<NodeId> members) {
        lane.setMembers(members);
        addresses.keySet().retainAll(members);
        for (NodeId member : members) {
            if (!addresses.containsKey(member)) {
                addresses.put(member, new MemberAddress());
                assistant.execute(() -> resolveIfDue(member));
            }
        }
    }

    void send(long nowNanos, NodeId to, LeaseMessage message) {
        lane.send(nowNanos, to, codec.encode(new LeaseCodec.Packet(self, message)), message.laneMode(to));
    }

    void tick(long nowNanos) {
        isTickQueued.set(false);
        lane.tick(nowNanos);
    }

    Optional<LeaseCodec.Packet> receiveDatagram(long nowNanos, byte[] packet) {
        queuedDatagrams.decrementAndGet();
        counters.datagramsReceived().increment();
        return receive(nowNanos, packet, true);
    }

    Optional<LeaseCodec.Packet> receiveFromArtery(long nowNanos, ControlFrame frame) {
        frame.dropReason().ifPresent(reason -> recordDrop(reason, "rejected by the serializer on arrival"));
        return frame.dropReason().isPresent() ? Optional.empty() : receive(nowNanos, frame.bytes(), false);
    }

    private Optional<LeaseCodec.Packet> receive(long nowNanos, byte[] packet, boolean isDatagram) {
        try {
            Optional<byte[]> frame = lane.receive(nowNanos, LanePacket.decode(packet), isDatagram);
            if (frame.isPresent() && !codec.isFromThisCluster(frame.get())) {
                recordDrop(FrameDropReason.OTHER_CLUSTER, packet.length + " bytes");
                return Optional.empty();
            }
            return frame.map(codec::decode);
        } catch (MalformedFrameException malformed) {
            recordDrop(FrameDropReason.MALFORMED, malformed.getMessage() + ", in " + packet.length + " bytes");
            return Optional.empty();
        }
    }

    private void recordDrop(FrameDropReason reason, String detail) {
        assistant.execute(() -> artery.recordDrop(reason, detail));
    }

    @Override
    public void sendDatagram(NodeId to, byte[] key, byte[] packet) {
        MemberAddress address = addresses.get(to);
        InetSocketAddress resolved = address == null ? null : address.resolved;
        int sentBytes = resolved == null ? 0 : socket.send(resolved, key, packet);
        (sentBytes > 0 ? counters.datagramsSent() : counters.datagramsDropped()).increment();
        counters.bytesSent().add(sentBytes);
    }

    @Override
    public void sendOverArtery(NodeId to, byte[] packet) {
        counters.arteryFramesSent().increment();
        assistant.execute(() -> {
            artery.send(to, packet);
            resolveIfDue(to); // The datagrams may be failing because the name had no address yet, or an old one.
        });
    }

    /** Runs on the assistant. */
    private void resolveIfDue(NodeId member) {
        MemberAddress address = addresses.get(member);
        long nowNanos = System.nanoTime();
        if (address == null || nowNanos - address.nextLookupNanos < 0) {
            return;
        }
        address.nextLookupNanos = nowNanos + LOOKUP_INTERVAL_NANOS;
        Executor executor = IP_LITERAL.matcher(member.host()).matches() ? Runnable::run : blockingExecutor;
        executor.execute(() -> {
            InetSocketAddress resolved = new InetSocketAddress(member.host(), member.port());
            if (!resolved.isUnresolved()) {
                address.resolved = resolved;
            }
        });
    }

    void close() {
        socket.close();
    }
}
