package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.SECOND;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.run;
import static dev.muster.membership.swim.SwimHarness.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class MemberTableTest {
    private final MemberTable table = new MemberTable();

    /** Returns a random member state at one of {@code addresses} addresses. */
    private static MemberState any(RandomGenerator random, int addresses) {
        int number = random.nextInt(addresses);
        MemberState memberState =
                MemberState.alive(run(number, 1 + random.nextInt(3)), 0).aliveAt(random.nextInt(5));
        return switch (random.nextInt(4)) {
            case 0 -> memberState.suspectedBy(SuspectingNodes.of(9));
            case 1 -> memberState.suspectedBy(SuspectingNodes.of(9)).asUnreachable();
            case 2 -> memberState.asLeaving();
            default -> memberState;
        };
    }

    @Test
    void behaves_like_a_hash_map_keyed_by_address() {
        for (long seed = 0; seed < 30; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            int addresses = 1 + random.nextInt(200);
            MemberTable any = new MemberTable();
            Map<String, MemberState> model = new HashMap<>();
            for (int step = 0; step < 2_000; step++) {
                MemberState memberState = any(random, addresses);
                if (random.nextInt(3) == 0) {
                    any.remove(memberState.node());
                    model.remove(memberState.node().address());
                } else {
                    any.put(memberState);
                    model.put(memberState.node().address(), memberState);
                }
                NodeId asked = any(random, addresses).node();
                MemberState expected = model.get(asked.address());
                assertThat(any.findByAddress(asked))
                        .as("seed %d step %d", seed, step)
                        .isEqualTo(expected);
                assertThat(any.find(asked))
                        .as("seed %d step %d", seed, step)
                        .isEqualTo(expected != null && expected.node().equals(asked) ? expected : null);
            }
            requireSame(any, model.values(), seed);
        }
    }

    private static void requireSame(MemberTable table, Collection<MemberState> model, long seed) {
        List<MemberState> all = new ArrayList<>();
        table.forEachMatching(memberState -> true, all::add);
        assertThat(all).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(model);
        assertThat(table.size()).as("seed %d", seed).isEqualTo(model.size());
        assertThat(table.reachableCount()).as("seed %d", seed).isEqualTo((int) model.stream()
                .filter(memberState -> memberState.status() != Status.UNREACHABLE)
                .count());
        assertThat(table.digest())
                .as("seed %d", seed)
                .isEqualTo(model.stream().mapToLong(MemberTable::hash).sum());
        for (int bucket = 0; bucket < PacketCodec.BUCKETS; bucket++) {
            int chosen = bucket;
            assertThat(table.bucketChecksum(bucket))
                    .as("seed %d bucket %d", seed, bucket)
                    .isEqualTo(model.stream()
                            .filter(memberState -> MemberTable.bucketOf(memberState.node()) == chosen)
                            .mapToInt(memberState -> (int) MemberTable.hash(memberState))
                            .sum());
        }
    }

    @Test
    void the_digest_covers_member_states_except_unreachable_and_suspecting_nodes() {
        MemberState memberState = alive(2, 3);

        assertThat(List.of(
                        MemberTable.hash(memberState),
                        MemberTable.hash(alive(2, 4)),
                        MemberTable.hash(alive(3, 3)),
                        MemberTable.hash(memberState.asLeaving()),
                        MemberTable.hash(memberState.suspectedBy(SuspectingNodes.of(3))),
                        MemberTable.hash(memberState.withMetadata(new Metadata(1, new byte[0])))))
                .doesNotHaveDuplicates();
        assertThat(MemberTable.hash(unreachable(2, 3))).isZero();
        assertThat(MemberTable.hash(memberState.suspectedBy(SuspectingNodes.of(3))))
                .isEqualTo(MemberTable.hash(memberState.suspectedBy(SuspectingNodes.of(4, 5))));
    }

    @Test
    void picks_distinct_matching_members_uniformly() {
        for (int number = 1; number <= 40; number++) {
            table.put(alive(number));
        }
        RandomGenerator random = new SplittableRandom(1);
        Map<NodeId, Integer> picked = new HashMap<>();
        for (int round = 0; round < 8_000; round++) {
            List<MemberState> three = table.pickRandom(
                    3, random, memberState -> memberState.node().uid() > 10);
            assertThat(three).hasSize(3).doesNotHaveDuplicates();
            three.forEach(memberState -> picked.merge(memberState.node(), 1, Integer::sum));
        }

        assertThat(picked).hasSize(30);
        assertThat(picked.values()).allMatch(times -> times > 650 && times < 950);
    }

    @Test
    void picks_all_matching_members_if_there_are_fewer_than_requested() {
        for (int number = 1; number <= 100; number++) {
            table.put(alive(number));
        }

        assertThat(table.pickRandom(
                        3,
                        new SplittableRandom(1),
                        memberState -> memberState.node().uid() <= 2))
                .containsExactlyInAnyOrder(alive(1), alive(2));
        assertThat(table.pickRandom(3, new SplittableRandom(1), memberState -> false))
                .isEmpty();
    }

    @Test
    void evicts_the_oldest_tombstone_at_the_limit() {
        for (int number = 0; number <= MemberTable.MAX_TOMBSTONES; number++) {
            table.addTombstone(alive(number + 1).withFinalStatus(Status.REMOVED), number);
        }

        assertThat(table.findTombstone(node(1))).isNull();
        assertThat(table.findTombstone(node(2))).isNotNull();
        assertThat(table.findTombstone(node(MemberTable.MAX_TOMBSTONES + 1))).isNotNull();
    }

    @Test
    void tombstones_expire_after_their_lifetime() {
        table.addTombstone(alive(2).withFinalStatus(Status.LEFT), 0);
        table.addTombstone(alive(3).withFinalStatus(Status.LEFT), 2 * SECOND);

        table.expireTombstones(10 * SECOND, 10 * SECOND);
        assertThat(table.findTombstone(node(2))).isNotNull();

        table.expireTombstones(11 * SECOND, 10 * SECOND);
        assertThat(table.findTombstone(node(2))).isNull();
        assertThat(table.findTombstone(node(3))).isNotNull();
    }
}
