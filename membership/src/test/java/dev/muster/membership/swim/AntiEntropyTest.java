package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.addressees;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.changes;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static dev.muster.membership.swim.SwimHarness.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests anti-entropy: acks carry digests, and nodes then exchange only the buckets that differ. */
class AntiEntropyTest {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    /** Delivers an ack from peer 2 whose digest differs from this node's. */
    private List<SwimOutput> otherDigest() {
        return node.receive(
                2,
                new SwimMessage.Ack(
                        1,
                        node(2),
                        Optional.of(new RecipientStatus(Status.ALIVE, node.swim.incarnation())),
                        node.swim.digest() + 1));
    }

    private static List<Integer> sums(SwimHarness of) {
        List<SwimOutput> outputs = of.receive(2, new SwimMessage.Ack(1, node(2), Optional.empty(), 0));
        assertThat(outputs).isNotNull();
        return IntStream.range(0, PacketCodec.BUCKETS)
                .map(bucket -> of.swim.memberStates().stream()
                        .filter(memberState -> MemberTable.bucketOf(memberState.node()) == bucket)
                        .mapToInt(memberState -> (int) MemberTable.hash(memberState))
                        .sum())
                .boxed()
                .toList();
    }

    /** The mismatch must last for twice the retransmit limit in gossip ticks, which is 2 * 6 * 200 ms for 4 nodes. */
    @Test
    void a_digest_mismatch_that_outlasts_gossip_starts_an_exchange() {
        node.among(2, 3, 4);
        node.run(PERIOD.multipliedBy(5));
        Duration quiet = Duration.ofMillis(2 * 6 * 200);

        assertThat(sends(SwimMessage.BucketChecksums.class, otherDigest())).isEmpty();
        node.answering.clear();
        node.nowNanos += quiet.toNanos() - 1;
        assertThat(sends(SwimMessage.BucketChecksums.class, otherDigest())).isEmpty();
        node.nowNanos += 1;
        assertThat(addressees(SwimMessage.BucketChecksums.class, otherDigest())).containsExactly(node(2));
        assertThat(sends(SwimMessage.BucketChecksums.class, otherDigest()))
                .as("and not again at once")
                .isEmpty();
    }

    @Test
    void a_matching_digest_resets_the_mismatch_timer() {
        node.among(2, 3, 4);
        node.run(PERIOD.multipliedBy(5));
        otherDigest();
        node.nowNanos += 2 * SwimHarness.SECOND;

        node.receive(2, node.ack(1, node(2)));
        node.nowNanos += 2 * SwimHarness.SECOND;

        assertThat(sends(SwimMessage.BucketChecksums.class, otherDigest())).isEmpty();
    }

    @Test
    void a_recent_state_change_postpones_the_exchange() {
        node.among(2, 3, 4);
        node.run(PERIOD.multipliedBy(5));
        otherDigest();
        node.nowNanos += 2 * SwimHarness.SECOND;
        node.hear(2, alive(3, 1));
        node.nowNanos += 2 * SwimHarness.SECOND;

        assertThat(sends(SwimMessage.BucketChecksums.class, otherDigest())).isEmpty();
    }

    @Test
    void each_node_periodically_starts_an_exchange_with_one_member() {
        node.among(2, 3, 4);

        List<SwimOutput> outputs = node.run(Duration.ofMinutes(2));

        assertThat(sends(SwimMessage.BucketChecksums.class, outputs))
                .hasSize(4)
                .allSatisfy(send -> assertThat(
                                message(SwimMessage.BucketChecksums.class, send).checksums())
                        .isEqualTo(sums(node)));
    }

    /** The interval scales as in memberlist: by 1 up to 32 nodes, by 2 up to 64, and by 3 up to 128. */
    @Test
    void periodic_exchanges_are_less_frequent_in_larger_clusters() {
        node.among(IntStream.rangeClosed(2, 100).toArray());
        node.run(Duration.ofMinutes(2));
        node.forget();

        List<SwimOutput> outputs = node.run(Duration.ofMinutes(15));

        assertThat(sends(SwimMessage.BucketChecksums.class, outputs)).hasSizeBetween(9, 11);
    }

    @Test
    void answers_checksums_with_the_states_of_only_the_mismatched_buckets() {
        node.among(IntStream.rangeClosed(2, 60).toArray());
        List<Integer> theirs = new ArrayList<>(sums(node));
        int bucket = MemberTable.bucketOf(node(17));
        theirs.set(bucket, theirs.get(bucket) + 1);
        List<MemberState> inBucket = node.swim.memberStates().stream()
                .filter(memberState -> MemberTable.bucketOf(memberState.node()) == bucket)
                .toList();

        List<SwimOutput> outputs = node.receive(2, new SwimMessage.BucketChecksums(theirs));

        assertThat(outputs).singleElement().satisfies(output -> {
            SwimMessage.BucketStates bucketStates = message(SwimMessage.BucketStates.class, (SwimOutput.Send) output);
            assertThat(bucketStates.states()).containsExactlyInAnyOrderElementsOf(inBucket);
            assertThat(bucketStates.requestedBuckets()).containsExactly(bucket);
        });
    }

    @Test
    void ignores_matching_checksums_and_serves_a_peer_at_most_twice_per_period() {
        node.among(2, 3);
        assertThat(node.receive(2, new SwimMessage.BucketChecksums(sums(node)))).isEmpty();
        node.nowNanos += SwimHarness.SECOND;
        List<Integer> different = new ArrayList<>(sums(node));
        different.set(0, 12_345);

        assertThat(node.receive(2, new SwimMessage.BucketChecksums(different))).hasSize(1);
        assertThat(node.receive(2, new SwimMessage.BucketChecksums(different))).isEmpty();
        assertThat(node.receive(3, new SwimMessage.BucketChecksums(different))).hasSize(1);
        node.nowNanos += SwimHarness.SECOND / 2;
        assertThat(node.receive(2, new SwimMessage.BucketChecksums(different))).hasSize(1);
    }

    @Test
    void splits_states_into_decodable_packets_and_requests_buckets_in_the_last() {
        node.among(IntStream.rangeClosed(2, 400).toArray());
        for (int number = 2; number <= 100; number++) {
            node.hear(2, alive(number).withMetadata(new Metadata(1, new byte[Metadata.MAX_BYTES])));
        }
        List<Integer> nothing =
                IntStream.range(0, PacketCodec.BUCKETS).map(bucket -> 0).boxed().toList();

        List<SwimOutput> outputs = List.copyOf(node.receive(2, new SwimMessage.BucketChecksums(nothing)));

        PacketCodec codec = new PacketCodec("test");
        TreeSet<Long> told = new TreeSet<>();
        assertThat(outputs).hasSizeGreaterThanOrEqualTo(7);
        for (int index = 0; index < outputs.size(); index++) {
            Packet packet = ((SwimOutput.Send) outputs.get(index)).packet();
            byte[] frame = codec.encode(packet);
            assertThat(frame.length).isLessThanOrEqualTo(PacketCodec.MAX_FRAME_BYTES);
            assertThat(codec.decode(frame)).isEqualTo(packet);
            SwimMessage.BucketStates bucketStates = (SwimMessage.BucketStates) packet.message();
            bucketStates
                    .states()
                    .forEach(memberState -> told.add(memberState.node().uid()));
            assertThat(bucketStates.requestedBuckets().isEmpty()).isEqualTo(index < outputs.size() - 1);
        }
        assertThat(told).hasSize(400);
    }

    @Test
    void applies_received_states_and_sends_requested_buckets_without_a_new_request() {
        node.among(2, 3);
        int bucket = MemberTable.bucketOf(SELF);

        List<SwimOutput> outputs = node.receive(2, new SwimMessage.BucketStates(List.of(alive(3, 4)), List.of(bucket)));

        assertThat(outputs).hasSize(2);
        assertThat(outputs.get(0)).isEqualTo(new SwimOutput.MemberChanged(Optional.of(alive(3)), alive(3, 4)));
        SwimMessage.BucketStates answer = message(SwimMessage.BucketStates.class, (SwimOutput.Send) outputs.get(1));
        assertThat(answer.states()).contains(alive(OWN));
        assertThat(answer.requestedBuckets()).isEmpty();
    }

    /** Remote UNREACHABLE is treated as SUSPECT, so that the subject may refute. */
    @Test
    void unreachable_from_an_exchange_counts_only_as_suspect() {
        node.among(2, 3, 4);

        node.receive(2, new SwimMessage.BucketStates(List.of(unreachable(3, 0, 2, 9)), List.of()));
        assertThat(node.belief(3)).isEqualTo(suspect(3, 0, 2, 9));

        node.hear(2, unreachable(3, 0, 2, 9));
        assertThat(node.belief(3)).isEqualTo(unreachable(3, 0, 2, 9));
    }

    @Test
    void an_exchange_does_not_turn_an_unreachable_node_back_into_a_suspect() {
        node.among(2, 3, 4);
        node.hear(2, unreachable(3, 0, 2));
        node.forget();

        node.receive(2, new SwimMessage.BucketStates(List.of(unreachable(3, 0, 2)), List.of()));

        assertThat(changes(node.outputs)).isEmpty();
        assertThat(node.belief(3)).isEqualTo(unreachable(3, 0, 2));
    }

    @Test
    void final_statuses_from_an_exchange_are_applied_as_from_gossip() {
        node.among(2, 3, 4);

        node.receive(2, new SwimMessage.BucketStates(List.of(alive(3).withFinalStatus(Status.LEFT)), List.of()));

        assertThat(node.belief(3).status()).isEqualTo(Status.LEFT);
    }

    @Test
    void a_new_node_does_not_gossip_members_from_its_initial_exchange() {
        node.receive(2, new SwimMessage.Gossip(), alive(2));
        node.receive(2, new SwimMessage.BucketStates(List.of(alive(3), alive(4)), List.of()));

        List<SwimOutput> early = List.copyOf(node.run(Duration.ofMillis(400)));
        assertThat(sends(SwimMessage.Gossip.class, early))
                .isNotEmpty()
                .flatExtracting(send -> send.packet().gossip())
                .contains(alive(2))
                .doesNotContain(alive(3), alive(4));

        node.answering.addAll(List.of(2, 3, 4));
        node.run(PERIOD.multipliedBy(6));
        node.receive(2, new SwimMessage.BucketStates(List.of(alive(5)), List.of()));
        assertThat(sends(SwimMessage.Gossip.class, node.run(Duration.ofMillis(400))))
                .flatExtracting(send -> send.packet().gossip())
                .contains(alive(5));
    }

    @Test
    void ignores_exchange_messages_from_unknown_senders() {
        node.among(2, 3);

        assertThat(node.receive(
                        9,
                        new SwimMessage.BucketChecksums(
                                IntStream.range(0, 256).boxed().toList())))
                .isEmpty();
        assertThat(node.receive(9, new SwimMessage.BucketStates(List.of(alive(8)), List.of(1))))
                .isEmpty();
        assertThat(node.swim.find(node(8))).isEmpty();
    }
}
