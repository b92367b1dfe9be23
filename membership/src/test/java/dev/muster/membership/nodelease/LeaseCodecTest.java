package dev.muster.membership.nodelease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.nodelease.LeaseCodec.Packet;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LeaseCodecTest {
    private static final NodeId FROM = new NodeId("größe.example", 65_535, -1);
    private static final NodeId OTHER = new NodeId("a", 1, 7);
    private static final LeaseCodec CODEC = new LeaseCodec("shop");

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
    void fields_of_a_later_version_are_skipped() {
        for (LeaseMessage sample : messages()) {
            LeaseMessage message = sample instanceof LeaseMessage.Vote vote
                    ? LeaseMessages.vote(
                            vote.number(),
                            vote.grant(),
                            vote.remainingLeases(),
                            vote.recordRevision(),
                            vote.outlived(),
                            RecordConfirmation.VALIDITY_NANOS)
                    : sample;
            byte[] frame = CODEC.encode(new Packet(FROM, message));
            byte[] later = Arrays.copyOf(frame, frame.length + 5);
            later[0] = 2;

            assertThat(CODEC.decode(later).message()).isEqualTo(message);
        }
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
        byte[] frame = new FrameWriter(1)
                .writeString("shop")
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
                new LeaseMessage.Vote(
                        2, LeaseMessage.Grant.GRANTED, List.of(), 4, List.of(), 0, Standing.STARTING, true),
                new LeaseMessage.Poll(7, 5, List.of(), BitSet.valueOf(new long[] {5}), 4, null),
                new LeaseMessage.Poll(
                        7,
                        7,
                        List.of(FROM, OTHER),
                        new BitSet(),
                        4,
                        new LeaseMessage.Certificate(3, BitSet.valueOf(new long[] {-1, 1}), 4, 9)),
                new LeaseMessage.Ballot(3, true, 7, 5, List.of(OTHER), 4, 9),
                LeaseMessages.vote(1, LeaseMessage.Grant.DENIED, List.of()),
                LeaseMessages.vote(
                        3,
                        LeaseMessage.Grant.GRANTED,
                        List.of(),
                        4,
                        List.of(OTHER, FROM),
                        LeaseMessage.CHALLENGES_UNSUPPORTED),
                LeaseMessages.vote(
                        2,
                        LeaseMessage.Grant.GRANTED,
                        List.of(new RemainingLease(OTHER, 0), new RemainingLease(FROM, RemainingLease.MAX_NANOS))));
    }

    private static Claim claim(NodeId node) {
        return new Claim(node, Claim.Kind.UNREACHABLE);
    }
}
