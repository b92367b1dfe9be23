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

/**
 * Measures encoding and decoding of failure detector messages: Muster's ping, with no gossip and with the maximum
 * amount, and Pekko's heartbeat.
 */
@State(Scope.Thread)
public class PacketsBenchmark {
    private static final int MAX_GOSSIP_UPDATES = 32;
    private static final long SEQUENCE = 0x0123456789ABCDEFL;

    private final PacketCodec codec = new PacketCodec("bench");
    private final Packet ping = createPing(0);
    private final Packet gossip = createPing(MAX_GOSSIP_UPDATES);
    private final byte[] pingFrame = codec.encode(ping);
    private final byte[] gossipFrame = codec.encode(gossip);

    /** Encodes a ping without gossip. */
    @Benchmark
    public byte[] musterWritesPing() {
        return codec.encode(ping);
    }

    /** Decodes a ping without gossip. */
    @Benchmark
    public Packet musterReadsPing() {
        return codec.decode(pingFrame);
    }

    /** Encodes a ping with gossip. */
    @Benchmark
    public byte[] musterWritesGossip() {
        return codec.encode(gossip);
    }

    /** Decodes a ping with gossip. */
    @Benchmark
    public Packet musterReadsGossip() {
        return codec.decode(gossipFrame);
    }

    /** Serializes a Pekko heartbeat. */
    @Benchmark
    public byte[] pekkoWritesPing(PekkoHeartbeatState pekkoHeartbeatState) {
        return pekkoHeartbeatState.serializer.toBinary(pekkoHeartbeatState.heartbeat);
    }

    /** Deserializes a Pekko heartbeat. */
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

    /** The JMH state for Pekko's serializer, which needs an actor system but no cluster. */
    @State(Scope.Thread)
    public static class PekkoHeartbeatState {
        private final ActorSystem system = ActorSystem.create("bench");
        private final ClusterMessageSerializer serializer = new ClusterMessageSerializer((ExtendedActorSystem) system);
        private final ClusterHeartbeatSender.Heartbeat heartbeat = new ClusterHeartbeatSender.Heartbeat(
                new Address("pekko", "bench", "10.0.0.1", 7355), 1_000_000, SEQUENCE);
        private final byte[] frame = serializer.toBinary(heartbeat);

        /** Terminates the actor system, whose threads would otherwise keep the JVM alive. */
        @TearDown
        public void stop() {
            system.terminate();
        }
    }
}
