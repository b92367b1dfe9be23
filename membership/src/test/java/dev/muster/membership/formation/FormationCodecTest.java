package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.NewerFrames;
import dev.muster.membership.wire.UnknownExtensionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FormationCodecTest {
    private static final NodeId FROM = new NodeId("größe.example", 65_535, -1);
    private static final FormationCodec CODEC = new FormationCodec("shop");
    private static final int EXTENSIONS_OFFSET = 2 + "shop".length();

    @Test
    void every_message_survives_a_round_trip() {
        for (FormationMessage message : messages()) {
            Packet packet = new Packet(FROM, message);

            byte[] frame = CODEC.encode(packet);

            assertThat(CODEC.decode(frame)).isEqualTo(packet);
            assertThat(frame.length).isLessThanOrEqualTo(FormationCodec.MAX_BYTES);
        }
    }

    @Test
    void an_unknown_extension_is_skipped_unless_it_is_required() {
        for (FormationMessage message : messages()) {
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
        byte[] frame = CODEC.encode(new Packet(FROM, new FormationMessage.Invite(1)));

        assertThat(CODEC.isFromSameCluster(frame)).isTrue();
        assertThat(new FormationCodec("shops").isFromSameCluster(frame)).isFalse();
        assertThat(CODEC.isFromSameCluster(new byte[0])).isFalse();
        assertThatThrownBy(() -> new FormationCodec("shops").decode(frame)).isInstanceOf(MalformedFrameException.class);
    }

    @Test
    void truncated_oversized_and_corrupted_frames_are_rejected_or_decode_to_other_messages() {
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        for (int round = 0; round < 20_000; round++) {
            List<FormationMessage> messages = messages();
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
        assertThatThrownBy(() -> CODEC.decode(new byte[FormationCodec.MAX_BYTES + 1]))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContaining("at most 1024 bytes");
    }

    @Test
    void every_advertised_state_survives_a_round_trip_and_invalid_bytes_are_rejected() {
        for (AdvertisedState.Kind kind : AdvertisedState.Kind.values()) {
            AdvertisedState advertisedState = new AdvertisedState(
                    kind, kind.hasCluster() ? Long.MIN_VALUE + 3 : 0, AdvertisedState.LeaseStatus.UNKNOWN);
            byte[] bytes = advertisedState.toBytes();

            assertThat(AdvertisedState.parse(bytes)).hasValue(advertisedState);
            assertThat(AdvertisedState.parse(NewerFrames.withOptional(bytes, bytes.length - 1)))
                    .hasValue(advertisedState);
            assertThat(AdvertisedState.parse(NewerFrames.withRequired(bytes, bytes.length - 1)))
                    .isEmpty();
            assertThat(AdvertisedState.parse(Arrays.copyOf(bytes, 8))).isEmpty();
        }
        assertThat(AdvertisedState.parse(new byte[0])).isEmpty();
        assertThat(AdvertisedState.parse(new byte[9])).isEmpty();
        byte[] memberOfNothing = AdvertisedState.member(1).toBytes();
        Arrays.fill(memberOfNothing, 2, 2 + Long.BYTES, (byte) 0);
        assertThat(AdvertisedState.parse(memberOfNothing)).isEmpty();
    }

    @Test
    void the_lease_and_the_store_of_a_member_survive_a_round_trip() {
        for (AdvertisedState.LeaseStatus lease : AdvertisedState.LeaseStatus.values()) {
            AdvertisedState advertisedState = AdvertisedState.member(3, lease).withStore(Long.MIN_VALUE, true);

            assertThat(AdvertisedState.parse(advertisedState.toBytes())).hasValue(advertisedState);
        }
    }

    private static List<FormationMessage> messages() {
        List<FormationMessage> messages = new ArrayList<>();
        messages.add(new FormationMessage.VoteRequest(Long.MIN_VALUE, Integer.MAX_VALUE, 1_000));
        for (FormationMessage.Maturity maturity : FormationMessage.Maturity.values()) {
            messages.add(new FormationMessage.Vote(-1, maturity));
        }
        for (FormationMessage.RejectionReason reason : FormationMessage.RejectionReason.values()) {
            messages.add(new FormationMessage.Rejection(7, reason, new NodeId("h".repeat(255), 1, 0)));
        }
        messages.add(new FormationMessage.Release(1));
        messages.add(new FormationMessage.Invite(2));
        messages.add(new FormationMessage.Confirm(3));
        NodeId other = new NodeId("other", 1, 2);
        messages.addAll(List.of(
                new FormationMessage.AddressQuery(3, -7),
                new FormationMessage.AddressReply(3, other, 1_000, -7),
                new FormationMessage.ExitProof(3, other)));
        return messages;
    }
}
