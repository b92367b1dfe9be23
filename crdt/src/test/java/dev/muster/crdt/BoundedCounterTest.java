package dev.muster.crdt;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.replication.Handles;
import dev.muster.crdt.replication.SimulatedCluster;
import dev.muster.crdt.replication.TakeResult;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates nodes that take from one bounded counter. They never take more than was added, whatever the network does,
 * and can eventually take all of it.
 */
@Tag("extended")
class BoundedCounterTest {
    private static final Key STOCK = new Key("stock", Key.Type.BOUNDED_COUNTER);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private long lastNumber;

    private static BoundedCounter at(SimulatedCluster.Node node) {
        return BoundedCounter.in(node.store.shard(STOCK.shard()), STOCK);
    }

    private static void add(SimulatedCluster.Node node, long amount) {
        node.store.write(STOCK.shard(), shard -> BoundedCounter.in(shard, STOCK).added(node.id.uid(), amount));
    }

    /** Takes from the node's own rights, without requesting any from other nodes. */
    private static boolean takeHere(SimulatedCluster.Node node, long amount) {
        boolean[] isTaken = {false};
        node.store.write(STOCK.shard(), shard -> {
            Delta delta = BoundedCounter.in(shard, STOCK).removed(node.id.uid(), amount);
            isTaken[0] = !delta.isEmpty();
            return delta;
        });
        return isTaken[0];
    }

    private TakeResult take(SimulatedCluster cluster, SimulatedCluster.Node node, long amount) {
        node.replicator.requestTake(cluster.network().nowNanos(), ++lastNumber, STOCK, amount, TIMEOUT);
        for (int step = 0; step < 6000; step++) {
            List<TakeResult> ended =
                    node.replicator.drainTakeResults(cluster.network().nowNanos());
            if (!ended.isEmpty()) {
                return ended.get(0);
            }
            cluster.runFor(MILLI);
        }
        throw new AssertionError("the request must end");
    }

    @Test
    void a_node_without_rights_obtains_them_from_others_until_the_counter_is_zero() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        add(cluster.node(0), 60);
        add(cluster.node(1), 40);
        cluster.runFor(SECOND);

        assertThat(takeHere(cluster.node(2), 1)).isFalse();
        assertThat(take(cluster, cluster.node(2), 90).status()).isEqualTo(TakeResult.Status.TAKEN);
        assertThat(take(cluster, cluster.node(2), 11))
                .isEqualTo(new TakeResult(
                        2,
                        TakeResult.Status.INSUFFICIENT_VALUE,
                        at(cluster.node(2)).rights(3)));
        assertThat(take(cluster, cluster.node(2), 10).status()).isEqualTo(TakeResult.Status.TAKEN);
        cluster.runFor(SECOND);

        assertThat(cluster.all()).allMatch(node -> at(node).value() == 0);
    }

    @Test
    void a_take_times_out_and_subtracts_nothing_when_the_rights_are_unreachable() {
        SimulatedCluster cluster = new SimulatedCluster(2, CrdtSettings.lan(), 3);
        add(cluster.node(0), 10);
        cluster.runFor(SECOND);
        cluster.isolate(0);

        long before = cluster.network().nowNanos();
        TakeResult result = take(cluster, cluster.node(1), 5);

        assertThat(result).isEqualTo(new TakeResult(1, TakeResult.Status.RIGHTS_NOT_RECEIVED, 0));
        assertThat(cluster.network().nowNanos() - before).isBetween(TIMEOUT.toNanos(), TIMEOUT.toNanos() + SECOND);
    }

    @Test
    void a_returned_amount_can_be_taken_again_even_at_the_addition_limit() {
        SimulatedCluster.Node node = new SimulatedCluster(5, CrdtSettings.lan(), 1).node(0);
        add(node, BoundedCounter.MOST);
        assertThat(takeHere(node, 7)).isTrue();

        node.store.write(STOCK.shard(), shard -> BoundedCounter.in(shard, STOCK).returned(node.id.uid(), 7));

        assertThat(at(node).value()).isEqualTo(BoundedCounter.MOST);
        assertThat(takeHere(node, BoundedCounter.MOST)).isTrue();
    }

    @Test
    void a_newly_joined_node_does_not_report_an_insufficient_value() {
        SimulatedCluster cluster = new SimulatedCluster(3, CrdtSettings.lan(), 2);
        add(cluster.node(0), 10);
        cluster.runFor(5 * SECOND);

        SimulatedCluster.Node joined = cluster.start(2);

        assertThat(take(cluster, joined, 4).status()).isEqualTo(TakeResult.Status.TAKEN);
        assertThat(take(cluster, joined, 7).status()).isEqualTo(TakeResult.Status.INSUFFICIENT_VALUE);
    }

    @Test
    void the_rights_of_a_crashed_node_are_unusable_until_reclaimed() {
        SimulatedCluster cluster = new SimulatedCluster(4, CrdtSettings.lan(), 3);
        SimulatedCluster.Node dead = cluster.node(2);
        add(dead, 100);
        cluster.runFor(5 * SECOND);
        assertThat(takeHere(dead, 30)).isTrue();
        cluster.runFor(SECOND);
        cluster.isolate(2);
        cluster.crash(2);
        cluster.runFor(10 * SECOND);

        assertThat(takeHere(dead, 70)).as("it was only cut off, and goes on").isTrue();
        assertThat(take(cluster, cluster.node(1), 1))
                .isEqualTo(new TakeResult(1, TakeResult.Status.RIGHTS_NOT_RECEIVED, 0));

        assertThat(List.of(
                        handle(cluster.node(1)).reclaim(),
                        handle(cluster.node(1)).reclaim()))
                .containsExactly(70L, 0L);
        assertThat(take(cluster, cluster.node(1), 70).status()).isEqualTo(TakeResult.Status.TAKEN);
        cluster.runFor(SECOND);
        assertThat(cluster.all()).allMatch(node -> at(node).value() == 0);
    }

    private static BoundedCounterHandle handle(SimulatedCluster.Node node) {
        return new SlotBoundedCounter(
                node.store.slot(STOCK), node.store, Handles.handleContext(Runnable::run), (slot, amount, timeout) -> {
                    throw new AssertionError("nobody is to be asked");
                });
    }

    @Test
    @Tag("slow")
    void takes_never_exceed_the_value_when_nodes_crash_or_keep_taking_while_cut_off() {
        for (int seed = 0; seed < 25; seed++) {
            Sale sale = new Sale(seed);
            List<SimulatedCluster.Node> downed = new ArrayList<>();
            sale.run(number -> {
                downed.add(sale.cluster.node(number));
                sale.cluster.crash(number);
                for (int second = 0; second < 6; second++) {
                    sale.cluster.runFor(SECOND);
                    downed.forEach(node -> sale.takeHere(node, 2));
                }
            });

            SimulatedCluster.Node last = sale.cluster.all().get(0);
            long left = sale.cluster.all().stream()
                    .mapToLong(node -> at(last).rights(node.id.uid()))
                    .sum();
            assertThat(left).as("seed %d", seed).isBetween(0L, sale.added - sale.taken);
        }
    }

    @Test
    @Tag("slow")
    void no_rights_are_lost_when_nodes_leave_gracefully() {
        for (int seed = 0; seed < 25; seed++) {
            Sale sale = new Sale(seed);
            sale.run(number -> {
                SimulatedCluster.Node leaver = sale.cluster.node(number);
                sale.cluster.network().heal();
                sale.cluster.runFor(4 * SECOND);
                leaver.close();
                assertThat(takeHere(leaver, 1)).as("after it was closed").isFalse();
                for (int step = 0; step < 600 && !leaver.replicator.isFullyDrained(); step++) {
                    sale.cluster.runFor(100 * MILLI);
                }
                sale.cluster.crash(number);
                sale.cluster.runFor(2 * SECOND);
            });

            SimulatedCluster.Node last = sale.cluster.all().get(0);
            long left = at(last).value();
            assertThat(left).as("seed %d", seed).isEqualTo(sale.added - sale.taken);
            assertThat(left == 0 || take(sale.cluster, last, left).status() == TakeResult.Status.TAKEN)
                    .as("all that is left can be taken, seed %d, %s", seed, at(last))
                    .isTrue();
        }
    }

    /** Runs random additions and takes on a faulty network while nodes stop and others start. */
    private final class Sale {
        private final int seed;
        private final Random random;
        private final SimulatedCluster cluster;
        private long added;
        private long taken;

        Sale(int seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 3);
            cluster.faults(LinkFaults.quiet()
                    .withLoss(random.nextDouble() * 0.3)
                    .withDuplication(0.2)
                    .withDelay(Delay.between(MILLI, 100 * MILLI)));
        }

        /** Runs the schedule, then heals the network and checks that the members have converged. */
        void run(IntConsumer ending) {
            for (int step = 0; step < 80; step++) {
                List<SimulatedCluster.Node> nodes = cluster.all();
                SimulatedCluster.Node node = nodes.get(random.nextInt(nodes.size()));
                int amount = 1 + random.nextInt(6);
                switch (random.nextInt(8)) {
                    case 0, 1 -> {
                        add(node, amount);
                        added += amount;
                    }
                    case 2, 3 -> takeHere(node, amount);
                    case 4 -> taken += take(cluster, node, amount).status() == TakeResult.Status.TAKEN ? amount : 0;
                    case 5 -> {
                        int number = random.nextInt(3);
                        ending.accept(number);
                        cluster.start(number);
                    }
                    case 6 -> cluster.isolate(random.nextInt(3));
                    default -> cluster.network().heal();
                }
                cluster.runFor(random.nextInt(300) * MILLI);
                assertThat(taken).as("seed %d step %d", seed, step).isLessThanOrEqualTo(added);
            }
            cluster.network().heal();
            cluster.faults(LinkFaults.quiet());
            cluster.runFor(20 * SECOND);
            assertThat(cluster.areEqual()).as("seed %d", seed).isTrue();
        }

        void takeHere(SimulatedCluster.Node node, long amount) {
            taken += BoundedCounterTest.takeHere(node, amount) ? amount : 0;
        }
    }
}
