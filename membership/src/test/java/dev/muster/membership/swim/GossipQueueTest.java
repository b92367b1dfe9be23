package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class GossipQueueTest {
    private static final int ROOM = 100_000;
    private static final int LIMIT = 3;

    private final GossipQueue queue = new GossipQueue();

    private List<MemberState> take(int budgetBytes) {
        List<MemberState> taken = new ArrayList<>();
        queue.fillPacket(budgetBytes, LIMIT, taken);
        return taken;
    }

    private static int roomFor(int facts) {
        return facts * PacketCodec.maxEncodedSize(alive(2));
    }

    @Test
    void sends_the_newest_update_first() {
        queue.add(alive(2));
        queue.add(alive(3));
        queue.add(alive(4));

        assertThat(take(roomFor(2))).containsExactly(alive(4), alive(3));
    }

    /** SWIM section 4.1: updates that were gossiped less often are sent first. */
    @Test
    void fewer_transmissions_take_priority_over_recency() {
        queue.add(alive(2));
        queue.add(alive(3));
        take(roomFor(1));
        queue.add(alive(4));
        take(roomFor(1));

        assertThat(take(roomFor(1))).containsExactly(alive(2));
    }

    @Test
    void other_statuses_precede_alive_at_equal_transmit_counts() {
        queue.add(suspect(2, 0, 3));
        queue.add(alive(4));
        take(ROOM);

        assertThat(take(ROOM)).containsExactly(suspect(2, 0, 3), alive(4));
    }

    @Test
    void sends_each_update_up_to_the_retransmit_limit() {
        queue.add(alive(2));

        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).isEmpty();
        assertThat(queue.isEmpty()).isTrue();
        assertThat(queue.size()).isZero();
    }

    @Test
    void a_newer_update_replaces_the_older_and_restarts_its_transmit_count() {
        queue.add(alive(2));
        take(ROOM);
        take(ROOM);
        queue.add(suspect(2, 0, 3));

        assertThat(queue.size()).isEqualTo(1);
        assertThat(take(ROOM)).containsExactly(suspect(2, 0, 3));
        assertThat(take(ROOM)).containsExactly(suspect(2, 0, 3));
        assertThat(take(ROOM)).containsExactly(suspect(2, 0, 3));
        assertThat(take(ROOM)).isEmpty();
    }

    /** Resetting all counts on each change, as swift-cluster-membership does, would cost O(n) bytes per change. */
    @Test
    void a_new_update_does_not_affect_other_transmit_counts() {
        queue.add(alive(2));
        take(ROOM);
        take(ROOM);
        queue.add(alive(3));

        assertThat(take(ROOM)).containsExactly(alive(3), alive(2));
        assertThat(take(ROOM)).containsExactly(alive(3));
    }

    @Test
    void reset_sets_all_transmit_counts_to_zero() {
        queue.add(alive(2));
        take(ROOM);
        take(ROOM);

        queue.resetTransmitCounts();

        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).hasSize(1);
        assertThat(take(ROOM)).isEmpty();
    }

    @Test
    void an_update_that_does_not_fit_is_skipped_and_keeps_its_position() {
        MemberState large = alive(2).withMetadata(new Metadata(1, new byte[300]));
        queue.add(alive(3));
        queue.add(large);

        assertThat(take(roomFor(1))).containsExactly(alive(3));
        assertThat(take(ROOM)).containsExactly(large, alive(3));
    }

    @Test
    void limits_the_number_of_updates_per_packet() {
        for (int number = 2; number < 102; number++) {
            queue.add(alive(number));
        }

        assertThat(take(ROOM)).hasSize(GossipQueue.MAX_UPDATES_PER_PACKET).doesNotHaveDuplicates();
    }

    @Test
    void an_update_already_in_the_packet_is_neither_added_nor_counted() {
        MemberState carried = suspect(2, 0, 3);
        queue.add(carried);
        queue.add(alive(4));
        List<MemberState> packet = new ArrayList<>(List.of(carried));

        queue.fillPacket(ROOM, LIMIT, packet);

        assertThat(packet).containsExactly(carried, alive(4));
        assertThat(take(ROOM)).containsExactly(carried, alive(4));
        assertThat(take(ROOM)).containsExactly(carried, alive(4));
        assertThat(take(ROOM)).containsExactly(carried);
        assertThat(queue.isEmpty()).isTrue();
    }

    /** Every update that is not replaced is sent exactly up to the limit, and no packet exceeds its size budget. */
    @Test
    void random_operations_neither_lose_nor_duplicate_updates() {
        for (long seed = 0; seed < 15; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            GossipQueue any = new GossipQueue();
            Map<NodeId, MemberState> newest = new HashMap<>();
            Map<MemberState, Integer> sent = new HashMap<>();
            for (int step = 0; step < 400; step++) {
                MemberState memberState = alive(2 + random.nextInt(40), step);
                any.add(memberState);
                newest.put(memberState.node(), memberState);
                takeAndCheck(any, random.nextInt(300), newest, sent, seed);
            }
            while (!any.isEmpty()) {
                takeAndCheck(any, ROOM, newest, sent, seed);
            }

            assertThat(newest.values())
                    .as("seed %d", seed)
                    .allSatisfy(memberState -> assertThat(sent).containsEntry(memberState, LIMIT));
            assertThat(sent.values()).as("seed %d", seed).allMatch(times -> times <= LIMIT);
        }
    }

    private static void takeAndCheck(
            GossipQueue queue, int budget, Map<NodeId, MemberState> newest, Map<MemberState, Integer> sent, long seed) {
        List<MemberState> taken = new ArrayList<>();
        queue.fillPacket(budget, LIMIT, taken);

        assertThat(taken).as("seed %d", seed).doesNotHaveDuplicates().allMatch(newest::containsValue);
        assertThat(taken.stream().mapToInt(PacketCodec::maxEncodedSize).sum())
                .as("seed %d", seed)
                .isLessThanOrEqualTo(budget);
        taken.forEach(memberState -> sent.merge(memberState, 1, Integer::sum));
    }

    @Test
    void repeatedly_replacing_one_update_uses_bounded_memory() {
        for (int version = 1; version <= 100_000; version++) {
            queue.add(alive(2).withMetadata(new Metadata(version, new byte[0])));
            queue.add(alive(3));
        }

        assertThat(queue.size()).isEqualTo(2);
        assertThat(queue.entryCount()).isLessThan(100);
        assertThat(take(ROOM)).extracting(MemberState::node).containsExactly(node(3), node(2));
    }
}
