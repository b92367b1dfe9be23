package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import dev.muster.membership.wire.FrameWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Generates random packets of every type for codec tests. */
final class CodecSamples {
    private static final String[] HOSTS = {"10.0.0.7", "node-3", "node-17.cluster.example.org", "größe.example", "::1"};

    private CodecSamples() {}

    /** Returns at least one message of each type. */
    static List<SwimMessage> messages(RandomGenerator random) {
        return List.of(
                new SwimMessage.Ping(random.nextLong(), node(random)),
                new SwimMessage.Ping(random.nextLong(), new NodeId("node-3", 7_000, NodeId.ANY_RUN)),
                new SwimMessage.IndirectPing(random.nextLong(), node(random)),
                new SwimMessage.Ack(random.nextLong(), node(random), Optional.empty(), random.nextLong()),
                new SwimMessage.Ack(
                        random.nextLong(),
                        node(random),
                        Optional.of(new RecipientStatus(status(random), random.nextLong(1L << 62))),
                        random.nextLong()),
                new SwimMessage.Nack(random.nextLong()),
                new SwimMessage.NodeReplaced(random.nextLong(), node(random)),
                new SwimMessage.WitnessRequest(node(random), random.nextLong(1L << 62)),
                new SwimMessage.Gossip(),
                new SwimMessage.BucketChecksums(IntStream.range(0, PacketCodec.BUCKETS)
                        .mapToObj(bucket -> random.nextInt())
                        .toList()),
                new SwimMessage.BucketStates(facts(random, random.nextInt(8)), List.of()),
                new SwimMessage.BucketStates(
                        List.of(),
                        random.ints(random.nextInt(20), 0, PacketCodec.BUCKETS)
                                .boxed()
                                .toList()));
    }

    static Packet packet(RandomGenerator random, SwimMessage message) {
        return new Packet(node(random), random.nextLong(1L << 62), message, facts(random, random.nextInt(6)));
    }

    static List<MemberState> facts(RandomGenerator random, int count) {
        List<MemberState> facts = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            facts.add(memberState(random));
        }
        return facts;
    }

    static MemberState memberState(RandomGenerator random) {
        Status status = status(random);
        boolean isAccused = status == Status.SUSPECT || status == Status.UNREACHABLE;
        long[] suspecting =
                random.longs(random.nextInt(SuspectingNodes.MAX_SIZE + 1)).toArray();
        byte[] said = new byte[random.nextInt(4) == 0 ? random.nextInt(Metadata.MAX_BYTES + 1) : random.nextInt(8)];
        random.nextBytes(said);
        return new MemberState(
                node(random),
                random.nextLong() >>> (1 + random.nextInt(63)),
                random.nextLong(1L << 62) >>> random.nextInt(62),
                status,
                random.nextBoolean(),
                isAccused ? SuspectingNodes.of(suspecting) : SuspectingNodes.NONE,
                new Metadata(random.nextLong() >>> (1 + random.nextInt(63)), said));
    }

    private static NodeId node(RandomGenerator random) {
        return new NodeId(HOSTS[random.nextInt(HOSTS.length)], 1 + random.nextInt(65_535), random.nextLong() | 1);
    }

    private static Status status(RandomGenerator random) {
        return Status.fromCode(random.nextInt(Status.maxCode() + 1));
    }

    /** Returns the encoded size of a member state in bytes. */
    static int encodedBytes(MemberState memberState) {
        FrameWriter none = new FrameWriter(1);
        FrameWriter one = new FrameWriter(1);
        PacketCodec.writeStates(none, List.of());
        PacketCodec.writeStates(one, List.of(memberState));
        return one.size() - none.size();
    }
}
