package dev.muster.membership.nodelease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.nodelease.LeaseCodec.Packet;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.NewerFrames;
import dev.muster.membership.wire.UnknownExtensionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class LeaseCodecTest {
    private static final NodeId FROM = new NodeId("größe.example", 65_535, -1);
    private static final NodeId OTHER = new NodeId("a", 1, 7);
    private static final LeaseCodec CODEC = new LeaseCodec("shop");
    private static final int EXTENSIONS_OFFSET = 2 + "shop".length();

    @Test
    void every_message_round_trips() {
        for (LeaseMessage message : messages()) {
            Packet packet = new Packet(FROM, message);

            assertThat(CODEC.decode(CODEC.encode(packet))).isEqualTo(packet);
        }
    }

    @Test
    void the_longest_message_fits_a_frame_of_the_transport() {
        NodeId longName =
                new NodeId("a-pod-with-a-rather-long-name.in-some-namespace.svc.cluster.example.com", 65_535, -1);
        LeaseMessage message =
                LeaseMessages.renew(Long.MAX_VALUE, Collections.nCopies(LeaseMessage.MAX_NODES, claim(longName)));

        assertThat(CODEC.encode(new Packet(longName, message)).length).isLessThan(64 * 1024);
    }

    @Test
    void an_unknown_extension_is_skipped_unless_it_is_required() {
        for (LeaseMessage message : messages()) {
            byte[] frame = CODEC.encode(new Packet(FROM, message));

            assertThat(CODEC.decode(NewerFrames.withOptional(frame, EXTENSIONS_OFFSET))
                            .message())
                    .isEqualTo(message);
            assertThatThrownBy(() -> CODEC.decode(NewerFrames.withRequired(frame, EXTENSIONS_OFFSET)))
                    .isInstanceOf(UnknownExtensionException.class);
        }
    }

    @Test
    void a_frame_of_an_earlier_release_is_rejected() {
        byte[] frame = CODEC.encode(new Packet(FROM, messages().get(0)));
        frame[0] = 1;

        assertThatThrownBy(() -> CODEC.decode(frame)).hasMessage("version must be 2, was 1");
    }

    /** Those releases accept any version, and expect the sender after the cluster name. */
    @Test
    void an_earlier_release_finds_no_sender() {
        FrameReader earlier =
                new FrameReader(CODEC.encode(new Packet(FROM, messages().get(0))), 255);
        earlier.readString(255);

        assertThatThrownBy(earlier::readNode).isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void frames_of_another_cluster_are_recognized_by_their_header() {
        byte[] frame = CODEC.encode(new Packet(FROM, messages().get(0)));

        assertThat(CODEC.isFromThisCluster(frame)).isTrue();
        assertThat(new LeaseCodec("shops").isFromThisCluster(frame)).isFalse();
        assertThat(CODEC.isFromThisCluster(new byte[0])).isFalse();
        assertThatThrownBy(() -> new LeaseCodec("shops").decode(frame)).isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void a_count_larger_than_the_frame_is_rejected_before_allocation() {
        byte[] frame = new ClusterFrames("shop")
                .newWriter()
                .writeNode(FROM)
                .writeVarint(1)
                .writeVarint(1)
                .writeVarint(LeaseMessage.MAX_NODES)
                .toBytes();

        assertThatThrownBy(() -> CODEC.decode(frame))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("count 500 does not fit");
    }

    @Test
    void truncated_or_corrupted_frames_are_rejected_or_decode_to_another_message() {
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        for (int round = 0; round < 20_000; round++) {
            List<LeaseMessage> messages = messages();
            byte[] frame = CODEC.encode(new Packet(FROM, messages.get(random.nextInt(messages.size()))));
            byte[] broken = Arrays.copyOf(frame, random.nextInt(2) == 0 ? random.nextInt(frame.length) : frame.length);
            for (int flips = random.nextInt(4); flips > 0 && broken.length > 0; flips--) {
                broken[random.nextInt(broken.length)] ^= (byte) (1 << random.nextInt(8));
            }
            try {
                assertThat(CODEC.decode(broken)).isNotNull();
            } catch (MalformedFrameException malformed) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(10_000);
    }

    private static List<LeaseMessage> messages() {
        List<Claim> claims = new ArrayList<>();
        for (Claim.Kind kind : Claim.Kind.values()) {
            claims.add(new Claim(OTHER, kind));
        }
        return List.of(
                LeaseMessages.renew(1, List.of()),
                LeaseMessages.renew(Long.MAX_VALUE, claims),
                new LeaseMessage.Renew(2, List.of(), 4, Standing.STARTED),
                new LeaseMessage.Vote(2, LeaseMessage.Grant.GRANTED, List.of(), 4, List.of(), 0, Standing.STARTING),
                new LeaseMessage.Poll(7, 5, List.of(), BitSet.valueOf(new long[] {5}), 4, null),
                new LeaseMessage.Poll(
                        7,
                        7,
                        List.of(FROM, OTHER),
                        new BitSet(),
                        4,
                        new LeaseMessage.Certificate(3, BitSet.valueOf(new long[] {-1, 1}), 4, 9)),
                new LeaseMessage.RecordUpdate(new ClusterRecord(
                        3,
                        7,
                        new TreeSet<>(List.of(FROM)),
                        List.of(OTHER),
                        Extensions.of(Extension.optional(99, out -> out.writeString("new"))))),
                new LeaseMessage.Ballot(3, true, 7, 5, List.of(OTHER), 4, 9),
                LeaseMessages.vote(1, LeaseMessage.Grant.DENIED, List.of()),
                LeaseMessages.vote(
                        3,
                        LeaseMessage.Grant.GRANTED,
                        List.of(),
                        4,
                        List.of(OTHER, FROM),
                        RecordConfirmation.VALIDITY_NANOS),
                LeaseMessages.vote(
                        2,
                        LeaseMessage.Grant.GRANTED,
                        List.of(new RemainingLease(OTHER, 0), new RemainingLease(FROM, RemainingLease.MAX_NANOS))));
    }

    private static Claim claim(NodeId node) {
        return new Claim(node, Claim.Kind.UNREACHABLE);
    }
}
