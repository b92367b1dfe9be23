package dev.muster.benchmarks.micro;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.PacketCodec;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ClusterHeartbeatSender;
import org.apache.pekko.cluster.protobuf.ClusterMessageSerializer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** What failure detectors send: the question whether a node is there, and on our side as much gossip as rides along at most. */
@State(Scope.Thread)
public class PacketsBenchmark {
    private static final int MAX_GOSSIP_UPDATES = 32;
    private static final long SEQUENCE = 0x0123456789ABCDEFL;

    private final PacketCodec codec = new PacketCodec("bench");
    private final Packet ping = createPing(0);
    private final Packet gossip = createPing(MAX_GOSSIP_UPDATES);
    private final byte[] pingFrame = codec.encode(ping);
    private final byte[] gossipFrame = codec.encode(gossip);

    /** Muster's ping. */
    @Benchmark
    public byte[] musterWritesPing() {
        return codec.encode(ping);
    }

    /** Muster's ping. */
    @Benchmark
    public Packet musterReadsPing() {
        return codec.decode(pingFrame);
    }

    /** A ping with gossip. */
    @Benchmark
    public byte[] musterWritesGossip() {
        return codec.encode(gossip);
    }

    /** A ping with gossip. */
    @Benchmark
    public Packet musterReadsGossip() {
        return codec.decode(gossipFrame);
    }

    /** Pekko's heartbeat. */
    @Benchmark
    public byte[] pekkoWritesPing(PekkoHeartbeatState pekkoHeartbeatState) {
        return pekkoHeartbeatState.serializer.toBinary(pekkoHeartbeatState.heartbeat);
    }

    /** Pekko's heartbeat. */
    @Benchmark
    public Object pekkoReadsPing(PekkoHeartbeatState pekkoHeartbeatState) {
        return pekkoHeartbeatState.serializer.fromBinary(
                pekkoHeartbeatState.frame, ClusterMessageSerializer.HeartbeatManifest());
    }

    private static Packet createPing(int gossipUpdates) {
        List<MemberState> gossip = IntStream.range(0, gossipUpdates)
                .mapToObj(number -> MemberState.alive(node(3 + number), 1_700_000_000_000L))
                .toList();
        return new Packet(node(1), 1, new SwimMessage.Ping(SEQUENCE, node(2)), gossip);
    }

    private static NodeId node(int number) {
        return new NodeId("10.0.0." + number, 7355, SEQUENCE + number);
    }

    /** Pekko's serializer wants an actor system, though not a cluster. */
    @State(Scope.Thread)
    public static class PekkoHeartbeatState {
        private final ActorSystem system = ActorSystem.create("bench");
        private final ClusterMessageSerializer serializer = new ClusterMessageSerializer((ExtendedActorSystem) system);
        private final ClusterHeartbeatSender.Heartbeat heartbeat = new ClusterHeartbeatSender.Heartbeat(
                new Address("pekko", "bench", "10.0.0.1", 7355), 1_000_000, SEQUENCE);
        private final byte[] frame = serializer.toBinary(heartbeat);

        /** Its threads would keep the process. */
        @TearDown
        public void stop() {
            system.terminate();
        }
    }
}
