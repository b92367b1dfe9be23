package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.OWN;
import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.message;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.run;
import static dev.muster.membership.swim.SwimHarness.sends;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.Swim.CollectionSizes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks that late, forged and flooding packets neither corrupt the member table nor exhaust memory. */
class HostilePacketsTest {
    private final SwimHarness node = new SwimHarness();

    @Test
    void a_late_ack_from_a_terminated_process_does_not_remove_its_successor() {
        node.among(3);
        NodeId first = run(2, 2);
        NodeId second = run(2, 22);
        node.keep(node.swim.setContactPoints(node.nowNanos, List.of(new ContactPoint(first.host(), first.port()))));
        node.run(Duration.ZERO);
        SwimOutput.Send question = sends(SwimMessage.Ping.class, node.outputs).stream()
                .filter(send -> send.to().uid() == NodeId.ANY_RUN)
                .findFirst()
                .orElseThrow();
        long sequence = message(SwimMessage.Ping.class, question).sequence();
        node.hear(3, MemberState.alive(second, 2));

        node.receive(first, 0, new SwimMessage.Ack(sequence, first, Optional.empty(), 0), MemberState.alive(first, 1));

        assertThat(node.swim.find(second)).map(MemberState::status).contains(Status.ALIVE);
    }

    @Test
    void an_unknown_sender_cannot_remove_or_suspect_members() {
        node.among(2, 3);

        node.receive(
                node(99),
                0,
                new SwimMessage.Gossip(),
                alive(2).withFinalStatus(Status.REMOVED),
                alive(3).suspectedBy(SuspectingNodes.of(99)));

        assertThat(node.belief(2)).isEqualTo(alive(2));
        assertThat(node.swim.find(node(3))).contains(alive(3));
    }

    @Test
    void a_node_overrides_forged_metadata_and_a_forged_leaving_flag() {
        node.among(2, 3);
        Metadata forged = new Metadata(700, new byte[] {1});

        node.hear(2, alive(OWN).asLeaving().withMetadata(forged));

        MemberState own = node.swim.find(SELF).orElseThrow();
        assertThat(own.isLeaving()).isFalse();
        assertThat(own.incarnation()).isEqualTo(1);
        assertThat(own.metadata().version()).isEqualTo(701);
        assertThat(own.metadata().size()).isZero();
        assertThat(alive(OWN).asLeaving().withMetadata(forged).merge(own)).isEqualTo(own);
    }

    @Test
    void forged_tombstones_neither_evict_real_ones_nor_fill_the_gossip_queue() {
        node.among(2, 3);
        node.keep(node.swim.remove(node.nowNanos, node(2)));

        for (int number = 1_000; number < 30_000; number++) {
            node.hear(3, alive(number).withFinalStatus(Status.REMOVED));
        }

        assertThat(node.belief(2).status()).isEqualTo(Status.REMOVED);
        CollectionSizes sizes = node.swim.collectionSizes();
        assertThat(sizes.tombstones()).isLessThanOrEqualTo(MemberTable.MAX_UNVERIFIED_TOMBSTONES + 1);
        assertThat(sizes.updates()).isLessThan(300);
    }

    @Test
    void forged_suspects_are_pinged_at_most_ten_times() {
        node.among(2, 3);
        node.answering.addAll(List.of(2, 3));
        for (int number = 1_000; number < 1_400; number++) {
            node.hear(3, alive(number).suspectedBy(SuspectingNodes.of(3)));
        }
        assertThat(node.swim.collectionSizes().unknownNodes()).isEqualTo(PeerLocator.MAX_ENTRIES);
        assertThat(node.swim.count(SwimCounter.STRANGERS_REFUSED)).isEqualTo(144);

        node.run(Duration.ofMinutes(40));

        assertThat(node.swim.collectionSizes().unknownNodes()).isZero();
    }

    @Test
    void acks_for_unknown_nodes_create_no_peer_records() {
        node.among(2, 3);

        for (int number = 1_000; number < 1_200; number++) {
            List<SwimOutput> outputs = node.receive(2, new SwimMessage.IndirectPing(number, node(number)));
            long sequence = message(
                            SwimMessage.Ping.class,
                            sends(SwimMessage.Ping.class, outputs).get(0))
                    .sequence();
            node.receive(node(number), 0, new SwimMessage.Ack(sequence, node(number), Optional.empty(), 0));
        }

        assertThat(node.swim.collectionSizes().peers()).isLessThanOrEqualTo(2);
    }

    @Test
    void a_failed_probe_of_an_unreachable_node_does_not_worsen_local_health() {
        node.among(3);
        node.hear(3, alive(2));

        node.run(Duration.ofMinutes(10));

        assertThat(node.belief(2).status()).isEqualTo(Status.UNREACHABLE);
        assertThat(node.swim.localHealth()).isZero();
    }
}
