package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.run;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static dev.muster.membership.swim.SwimHarness.unreachable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the state machine through the interface that its actor uses: inputs, queries, bounds and determinism. */
class SwimTest {
    private static final Duration PERIOD = Duration.ofSeconds(1);

    private final SwimHarness node = new SwimHarness();

    /** Feeds the node random inputs, including suspicions of the node itself, and returns all outputs. */
    private static List<SwimOutput> anyLife(SwimHarness node, long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        node.among(2, 3, 4, 5, 6);
        for (int step = 0; step < 400; step++) {
            MemberState said = CodecSamples.memberState(random);
            int peer = 2 + random.nextInt(6);
            switch (random.nextInt(8)) {
                case 0 -> node.hear(peer, said);
                case 1 -> node.hear(peer, suspect(2 + random.nextInt(6), random.nextInt(3), peer));
                case 2 -> node.hear(peer, suspect(OWN, node.swim.incarnation(), peer));
                case 3 -> {
                    List<SwimMessage> messages = CodecSamples.messages(random);
                    node.receive(node(peer), random.nextInt(4), messages.get(random.nextInt(messages.size())), said);
                }
                case 4 -> node.after(Duration.ofMillis(random.nextInt(3_000)));
                case 5 ->
                    node.keep(node.swim.setContactPoints(
                            node.nowNanos, List.of(node(peer + 4).contactPoint())));
                case 6 -> node.keep(node.swim.addClusterMember(node.nowNanos, said.node()));
                default -> node.run(Duration.ofMillis(random.nextInt(1_500)));
            }
        }
        return node.outputs;
    }

    @Test
    void the_same_seed_and_inputs_give_the_same_outputs() {
        for (long seed = 0; seed < 10; seed++) {
            List<SwimOutput> first = anyLife(new SwimHarness(), seed);
            List<SwimOutput> second = anyLife(new SwimHarness(), seed);

            assertThat(first).as("seed %d", seed).hasSizeGreaterThan(300).isEqualTo(second);
        }
    }

    /** Instants are compared by subtraction, so the clock may start at any value and overflow. */
    @Test
    void behavior_does_not_depend_on_the_clock_origin() {
        EnumSet<SwimRule> all = EnumSet.allOf(SwimRule.class);
        List<SwimOutput> fromZero = anyLife(new SwimHarness(SwimSettings.lan(), all, 1, 0), 5);

        for (long start : new long[] {-1, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE - 60 * SwimHarness.SECOND}) {
            List<SwimOutput> other = anyLife(new SwimHarness(SwimSettings.lan(), all, 1, start), 5);
            assertThat(other).as("start %d", start).isEqualTo(fromZero);
        }
    }

    /** After any inputs, a due tick must advance the next deadline within a few ticks. */
    @Test
    void ticks_at_their_due_time_always_make_progress() {
        for (long seed = 0; seed < 3; seed++) {
            SwimHarness any = new SwimHarness();
            anyLife(any, seed);
            long start = any.nowNanos;
            long previous = start - 1;
            int repeats = 0;
            for (int tick = 0; tick < 10_000; tick++) {
                any.nowNanos = Math.max(any.nowNanos, any.swim.nextTickNanos());
                repeats = any.nowNanos == previous ? repeats + 1 : 0;
                assertThat(repeats).as("seed %d: ticks at one instant", seed).isLessThan(3);
                previous = any.nowNanos;
                any.swim.tick(any.nowNanos);
            }
            assertThat(any.nowNanos - start).as("seed %d", seed).isGreaterThan(500 * SwimHarness.SECOND);
        }
    }

    @Test
    void a_tick_that_comes_early_is_harmless() {
        SwimHarness early = new SwimHarness();
        early.among(2, 3, 4);
        for (int tick = 0; tick < 100; tick++) {
            early.after(Duration.ofMillis(7));
        }

        assertThat(early.swim.count(SwimCounter.PROBES)).isLessThanOrEqualTo(1);
        assertThat(early.swim.localHealth()).isZero();
    }

    @Test
    void first_probes_are_spread_over_the_period() {
        TreeSet<Long> tenths = new TreeSet<>();
        for (long seed = 0; seed < 200; seed++) {
            SwimHarness any = new SwimHarness(SwimSettings.lan(), EnumSet.allOf(SwimRule.class), seed, 0);
            any.knowing(2);
            any.nextProbe();
            tenths.add(any.nowNanos / (100 * SwimHarness.MILLISECOND));
        }

        assertThat(tenths).hasSize(10);
    }

    @Test
    void a_ping_from_an_unknown_node_gets_own_state_and_an_empty_recipient_status() {
        node.among(2, 3);
        node.hear(2, suspect(3, 0, 2));

        List<SwimOutput> outputs = node.receive(9, new SwimMessage.Ping(4, SELF));

        assertThat(outputs)
                .containsExactly(new SwimOutput.Send(
                        node(9),
                        new Packet(
                                SELF,
                                0,
                                new SwimMessage.Ack(4, SELF, Optional.empty(), node.swim.digest()),
                                List.of(alive(OWN)))));
        assertThat(node.swim.find(node(9))).isEmpty();
    }

    @Test
    void ignores_packets_from_itself() {
        node.among(2, 3);

        assertThat(node.receive(SELF, 9, new SwimMessage.Ping(4, SELF), alive(8)))
                .isEmpty();
        assertThat(node.swim.find(node(8))).isEmpty();
    }

    @Test
    void new_metadata_is_gossiped_with_a_higher_version_and_the_same_incarnation() {
        node.among(2, 3);

        node.swim.setMetadata(node.nowNanos, new byte[] {7});
        node.swim.setMetadata(node.nowNanos, new byte[] {8});

        MemberState described = alive(OWN).withMetadata(new Metadata(2, new byte[] {8}));
        assertThat(node.swim.find(SELF)).contains(described);
        assertThat(sends(SwimMessage.Gossip.class, node.run(Duration.ofMillis(200))))
                .isNotEmpty()
                .allSatisfy(send -> assertThat(send.packet().gossip()).contains(described));
    }

    @Test
    void oversized_metadata_changes_nothing() {
        assertThatThrownBy(() -> node.swim.setMetadata(0, new byte[Metadata.MAX_BYTES + 1]))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("512");
        assertThat(node.swim.find(SELF)).contains(alive(OWN));
    }

    @Test
    void new_metadata_of_a_suspect_does_not_affect_the_suspicion() {
        node.among(2, 3);
        node.hear(3, suspect(2, 0, 3));
        MemberState described = alive(2).withMetadata(new Metadata(1, new byte[] {7}));

        List<SwimOutput> outputs = node.hear(3, described);

        assertThat(outputs)
                .containsExactly(new SwimOutput.MemberChanged(
                        Optional.of(suspect(2, 0, 3)), described.suspectedBy(SuspectingNodes.of(3))));
    }

    @Test
    void the_local_node_must_have_a_uid() {
        assertThatThrownBy(() -> new Swim(run(OWN, NodeId.ANY_RUN), 0, SwimSettings.lan(), new SplittableRandom(1), 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("must have a nonzero uid");
    }

    @Test
    void unreachable_nodes_receive_gossip_for_a_limited_time() {
        node.among(2, 3);
        node.hear(3, unreachable(2, 0, 3));

        node.run(Duration.ofSeconds(29));
        node.forget();
        node.hear(3, alive(3, 1));
        node.run(Duration.ofMillis(400));
        assertThat(sends(SwimMessage.Gossip.class, node.outputs))
                .extracting(SwimOutput.Send::to)
                .contains(node(2));

        node.run(Duration.ofSeconds(2));
        node.forget();
        node.hear(3, alive(3, 2));
        node.run(Duration.ofMillis(400));
        assertThat(sends(SwimMessage.Gossip.class, node.outputs))
                .extracting(SwimOutput.Send::to)
                .doesNotContain(node(2));
    }

    @Test
    void each_update_is_sent_up_to_the_retransmit_limit() {
        node.among(2, 3, 4, 5);
        node.run(PERIOD.multipliedBy(20));
        node.forget();

        node.hear(2, alive(3, 1));
        node.run(PERIOD.multipliedBy(20));

        assertThat(sends(node.outputs).stream()
                        .filter(send -> send.packet().gossip().contains(alive(3, 1)))
                        .count())
                .isEqualTo(6);
    }

    /** Pings from an unknown node must not use up the transmit counts of updates meant for members. */
    @Test
    void unknown_nodes_receive_no_queued_gossip() {
        node.among(2, 3);
        node.hear(2, alive(3, 1));

        for (int ping = 0; ping < 20; ping++) {
            assertThat(sends(node.receive(9, new SwimMessage.Ping(ping, SELF))))
                    .allSatisfy(send -> assertThat(send.packet().gossip()).containsExactly(alive(OWN)));
        }
        assertThat(node.swim.count(SwimCounter.RUMORS_SENT)).isZero();
    }

    @Test
    void no_packet_with_gossip_is_larger_than_the_setting() {
        SwimSettings settings = SwimSettings.lan();
        String domain = ".a-cluster-with-a-long-name.eu-central-1.example.org";
        PacketCodec codec = new PacketCodec("test");
        NodeId self = new NodeId("node-1" + domain, 25_520, 1);
        Swim swim = new Swim(self, 1_790_000_000_000L, settings, new SplittableRandom(1), 0);
        List<NodeId> peers = IntStream.range(2, 60)
                .mapToObj(number -> new NodeId("node-" + number + domain, 25_520, number))
                .toList();
        List<SwimOutput> outputs = new ArrayList<>();
        for (NodeId peer : peers) {
            MemberState memberState =
                    MemberState.alive(peer, 1_790_000_000_000L).aliveAt(1);
            outputs.addAll(swim.receive(0, new Packet(peer, 1, new SwimMessage.Gossip(), List.of(memberState))));
            outputs.addAll(swim.receive(
                    0,
                    new Packet(
                            peer,
                            1,
                            new SwimMessage.Gossip(),
                            List.of(memberState.suspectedBy(SuspectingNodes.of(3, 4, 5, 6))))));
        }
        for (NodeId peer : peers) {
            outputs.addAll(swim.receive(0, new Packet(peer, 1, new SwimMessage.Ping(-1, self), List.of())));
            outputs.addAll(
                    swim.receive(0, new Packet(peer, 1, new SwimMessage.IndirectPing(-1, peers.get(3)), List.of())));
        }
        for (long now = swim.nextTickNanos(); now < 5 * SwimHarness.SECOND; now = swim.nextTickNanos()) {
            outputs.addAll(swim.tick(now));
        }

        List<Integer> sizes = sends(outputs).stream()
                .filter(send -> !(send.packet().message() instanceof SwimMessage.BucketChecksums))
                .map(send -> codec.encode(send.packet()).length)
                .toList();
        assertThat(sizes).hasSizeGreaterThan(100).allMatch(size -> size <= 1_400);
        assertThat(sizes).as("packets are filled").anyMatch(size -> size > 1_250);
    }

    @Test
    void rejects_members_beyond_the_limit() {
        for (int number = 2; number < MemberTable.MAX_MEMBERS + 12; number += 64) {
            MemberState[] facts = IntStream.range(number, number + 64)
                    .mapToObj(SwimHarness::alive)
                    .toArray(MemberState[]::new);
            node.swim.receive(0, new Packet(node(2), 0, new SwimMessage.Gossip(), List.of(facts)));
        }

        assertThat(node.swim.reachableCount()).isEqualTo(MemberTable.MAX_MEMBERS);
        assertThat(node.swim.memberStates())
                .hasSize(MemberTable.MAX_MEMBERS + 1)
                .isSortedAccordingTo((one, other) -> one.node().compareTo(other.node()));
        assertThat(node.swim.count(SwimCounter.MEMBERS_REFUSED)).isPositive();
    }

    /** Sends every permitted message type, so that none can be missing from the dispatch. */
    @Test
    void handles_every_message_type_from_members_and_unknown_senders() {
        node.among(2, 3);

        for (SwimMessage message : CodecSamples.messages(new SplittableRandom(1))) {
            node.receive(2, message);
            node.receive(9, message);
        }

        assertThat(node.swim.find(node(2))).contains(alive(2));
    }
}
