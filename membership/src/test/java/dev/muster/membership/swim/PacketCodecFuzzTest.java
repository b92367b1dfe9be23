package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.wire.MalformedFrameException;

/**
 * Checks that any input is either decoded or rejected as malformed. The normal build runs the committed corpus; with
 * {@code JAZZER_FUZZ=1}, Jazzer searches for new inputs.
 */
class PacketCodecFuzzTest {
    private final PacketCodec codec = new PacketCodec("fuzz");

    @FuzzTest(maxDuration = "60s")
    void any_bytes_are_a_packet_that_comes_back_or_are_refused(byte[] bytes) {
        Packet packet;
        try {
            packet = codec.decode(bytes);
        } catch (MalformedFrameException refused) {
            return;
        }

        assertThat(codec.decode(codec.encode(packet))).isEqualTo(packet);
        packet.gossip()
                .forEach(memberState -> assertThat(CodecSamples.encodedBytes(memberState))
                        .as("%s", memberState)
                        .isLessThanOrEqualTo(PacketCodec.maxEncodedSize(memberState)));
    }
}
