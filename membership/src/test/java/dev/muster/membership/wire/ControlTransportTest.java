package dev.muster.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.PacketCodec;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ControlTransportTest {
    private static final ActorTestKit KIT = ActorTestKit.create();
    private static final NodeId PEER = new NodeId("127.0.0.1", 7_001, 1);

    private final PacketCodec codec = new PacketCodec("red");
    private final ControlTransport transport =
            new ControlTransport((ExtendedActorSystem) KIT.system().classicSystem(), "nobody");

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    @Test
    void decodes_a_frame_from_this_cluster_and_drops_one_from_another() {
        byte[] ours = frameOf("red");
        byte[] theirs = frameOf("blue");

        assertThat(read(ours)).map(Packet::from).contains(PEER);
        assertThat(read(theirs)).isEmpty();

        assertThat(transport.counters())
                .containsEntry("frames-received", 2L)
                .containsEntry("frames-dropped-other-cluster", 1L)
                .containsEntry("frames-dropped-malformed", 0L);
    }

    @Test
    void malformed_bytes_are_dropped_without_an_exception() {
        Random random = new Random(1772);
        byte[] good = frameOf("red");
        int dropped = 0;
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = Arrays.copyOf(good, 1 + random.nextInt(good.length * 2));
            for (int flip = random.nextInt(8); flip >= 0; flip--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            dropped += read(bytes).isEmpty() ? 1 : 0;
        }

        long counted = transport.counters().get("frames-dropped-malformed")
                + transport.counters().get("frames-dropped-other-cluster");
        assertThat(counted).isEqualTo(dropped).isGreaterThan(1_000);
        assertThat(transport.counters()).containsEntry("frames-received", 2_000L);
    }

    @Test
    void a_frame_rejected_on_arrival_is_counted_under_its_reason() {
        for (FrameDropReason fault : FrameDropReason.values()) {
            Optional<Packet> packet =
                    transport.decodeOrDrop(ControlFrame.dropped(fault), codec::isFromSameCluster, codec::decode);

            assertThat(packet).as("%s", fault).isEmpty();
        }

        assertThat(transport.counters())
                .containsEntry("frames-dropped-oversized", 1L)
                .containsEntry("frames-dropped-unknown-kind", 1L)
                .containsEntry("frames-dropped-malformed", 1L);
    }

    @Test
    void an_oversized_frame_is_not_sent() {
        transport.send(PEER, new byte[ControlFrame.MAX_BYTES + 1]);
        transport.send(PEER, new byte[0]);
        transport.send(PEER, new byte[ControlFrame.MAX_BYTES]);

        assertThat(transport.counters())
                .containsEntry("frames-sent", 1L)
                .containsEntry("frames-dropped-unsendable", 2L);
    }

    @Test
    void logs_the_first_drop_and_then_at_most_once_per_minute_for_each_reason() {
        FrameCounters counts = new FrameCounters("nobody");
        long minute = 60_000_000_000L;
        long start = Long.MAX_VALUE - minute / 2;

        assertThat(counts.recordDropped(FrameDropReason.MALFORMED, "first", start))
                .isTrue();
        assertThat(counts.recordDropped(FrameDropReason.MALFORMED, "soon", start + minute - 1))
                .isFalse();
        assertThat(counts.recordDropped(FrameDropReason.OVERSIZED, "another reason", start + 1))
                .isTrue();
        assertThat(counts.recordDropped(FrameDropReason.MALFORMED, "a minute later", start + minute))
                .isTrue();
        assertThat(counts.droppedCount(FrameDropReason.MALFORMED)).isEqualTo(3);
    }

    private Optional<Packet> read(byte[] bytes) {
        return transport.decodeOrDrop(ControlFrame.of(bytes), codec::isFromSameCluster, codec::decode);
    }

    private static byte[] frameOf(String clusterName) {
        return new PacketCodec(clusterName)
                .encode(new Packet(PEER, 3, new SwimMessage.Ping(5, PEER), List.of(MemberState.alive(PEER, 1_000))));
    }
}
