package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.rules.DowningRule;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates clusters that renew their leases through polls. The larger ones use the production failure detector. */
@Tag("extended")
class LargeClusterTest {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final int NODES = 34;
    private static final Set<DowningRule> NONE = EnumSet.noneOf(DowningRule.class);

    @Test
    @Tag("slow")
    void an_idle_node_among_fifty_sends_fewer_than_30_messages_per_second() {
        DowningWorld world = world(50);
        world.network.runFor(15 * SECOND);
        long before = world.network.deliveredCount();

        assertThat(lapses(world, world.runningNodes(), 10)).isZero();

        double perNodeAndSecond = (world.network.deliveredCount() - before) / 50.0 / 10;
        System.out.println("Messages per idle node and second: " + perNodeAndSecond);
        assertThat(perNodeAndSecond).isLessThan(30);
    }

    @Test
    @Tag("slow")
    void no_node_loses_its_lease_when_a_fifth_of_all_messages_is_lost() {
        assertThat(lapsesUnderLoss(NODES)).isZero();
    }

    @Test
    @Tag("slow")
    void no_node_that_renews_directly_loses_its_lease_when_a_fifth_of_all_messages_is_lost() {
        assertThat(lapsesUnderLoss(8)).isZero();
    }

    @Test
    void the_smallest_majority_keeps_its_leases_in_a_partition_and_removes_the_others() {
        DowningWorld world = world(NODES);
        // Spread out the minority, because a simulated node monitors only the next nine addresses.
        List<SimulatedDowningNode> few = IntStream.range(0, NODES / 2 - 1)
                .mapToObj(index -> world.runningNodes().get(2 * index))
                .toList();
        List<SimulatedDowningNode> many = world.runningNodes().stream()
                .filter(node -> !few.contains(node))
                .toList();

        world.network.partition(names(many), names(few));

        for (int second = 0; second < 60 && !isAlone(many); second++) {
            assertThat(lapses(world, many, 1)).isZero();
        }
        assertThat(isAlone(many)).isTrue();
        assertThat(few).noneMatch(SimulatedDowningNode::hasLease);
    }

    private static boolean isAlone(List<SimulatedDowningNode> side) {
        return side.stream().allMatch(node -> Long.bitCount(node.daemon.gossip().members()) == side.size());
    }

    private static long lapsesUnderLoss(int nodes) {
        DowningWorld world = world(nodes);
        world.network.setFaults(world.network.defaultLinkFaults().withLoss(0.2));
        return lapses(world, world.runningNodes(), 5);
    }

    /** Samples {@code nodes} every 50 ms for {@code seconds} and counts the samples without a lease. */
    private static long lapses(DowningWorld world, List<SimulatedDowningNode> nodes, int seconds) {
        long lapses = 0;
        for (int step = 0; step < 20 * seconds; step++) {
            world.network.runFor(SECOND / 20);
            lapses += nodes.stream().filter(node -> !node.hasLease()).count();
        }
        return lapses;
    }

    private static List<String> names(List<SimulatedDowningNode> nodes) {
        return nodes.stream().map(node -> node.name).toList();
    }

    /** Returns a simulated cluster in which all nodes are up and hold leases. */
    private static DowningWorld world(int nodes) {
        DowningRunPlan plan = new DowningRunPlan(
                nodes,
                0,
                DowningSettings.lan(),
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                true,
                AddressFaults.NONE,
                new FaultPlan(List.of()),
                SECOND);
        DowningWorld world = new DowningWorld(1, plan, NONE, SwimDetector::new);
        world.network.runUntil(2 * SECOND);
        return world;
    }
}
