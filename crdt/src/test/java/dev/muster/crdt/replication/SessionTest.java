package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests session tokens for a user whose successive requests reach different nodes. */
@Tag("extended")
class SessionTest {
    private static final Key CART = new Key("cart", Key.Type.SET);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static void add(SimulatedCluster.Node node, int element) {
        byte[] bytes = {(byte) (element >> 8), (byte) element};
        node.store.write(CART.shard(), shard -> AWSet.in(shard, CART).added(node.store.replica(), bytes));
    }

    private static Set<Integer> elements(SimulatedCluster.Node node) {
        Set<Integer> elements = new TreeSet<>();
        AWSet.in(node.store.shard(CART.shard()), CART)
                .forEach(bytes -> elements.add((bytes[0] & 0xFF) << 8 | (bytes[1] & 0xFF)));
        return elements;
    }

    private static SessionToken token(SimulatedCluster.Node node) {
        return SessionToken.parse(node.store.createToken(node.store.slot(CART)).toString());
    }

    private static WaitOutcome catchUp(SimulatedCluster cluster, SimulatedCluster.Node node, SessionToken token) {
        SessionToken missing = node.store.missingPartOf(token);
        if (missing.equals(SessionToken.NONE)) {
            return new WaitOutcome(1, 0, 0, false);
        }
        node.replicator.requestCatchUp(cluster.network().nowNanos(), 1, missing, TIMEOUT);
        return cluster.end(node);
    }

    private static boolean isReached(WaitOutcome outcome) {
        return outcome.reached() >= outcome.needed();
    }

    @Test
    void a_token_gives_read_your_writes_and_monotonic_reads_on_any_node() {
        int behind = 0;
        for (int seed = 0; seed < 5; seed++) {
            Random random = new Random(seed);
            SimulatedCluster cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 4);
            cluster.faults(LinkFaults.quiet().withLoss(0.3).withDelay(Delay.between(MILLI, 100 * MILLI)));
            cluster.runFor(4 * SECOND);
            Set<Integer> known = new TreeSet<>();
            SessionToken token = SessionToken.NONE;
            for (int request = 0; request < 20; request++) {
                SimulatedCluster.Node node = cluster.node(random.nextInt(4));
                add(cluster.node(random.nextInt(4)), 1000 + request);
                behind += elements(node).containsAll(known) ? 0 : 1;

                assertThat(catchUp(cluster, node, token))
                        .as("seed %d, request %d", seed, request)
                        .matches(SessionTest::isReached);
                assertThat(elements(node))
                        .as("seed %d, request %d", seed, request)
                        .containsAll(known);

                add(node, request);
                known.addAll(elements(node));
                token = token(node).and(token);
            }
        }

        assertThat(behind).as("nodes that would have shown less").isGreaterThan(25);
    }

    @Test
    void a_token_covers_unflushed_counter_additions() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 2);
        cluster.runFor(4 * SECOND);
        CounterSlot clicks = cluster.node(0).store.counterSlot(Handles.counter("clicks"));

        clicks.add(5);
        SessionToken token = cluster.node(0).store.createToken(clicks);

        assertThat(cluster.node(1).store.missingPartOf(token)).isNotEqualTo(SessionToken.NONE);
        assertThat(isReached(catchUp(cluster, cluster.node(1), token))).isTrue();
        assertThat(cluster.node(1).store.counterSlot(Handles.counter("clicks")).value())
                .isEqualTo(5);
    }

    @Test
    void a_member_that_cannot_reach_the_writer_fetches_the_writes_from_another() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        cluster.runFor(4 * SECOND);
        cluster.network().cut(cluster.node(0).id.address(), cluster.node(1).id.address());
        add(cluster.node(0), 1);
        long before = cluster.network().nowNanos();

        assertThat(isReached(catchUp(cluster, cluster.node(1), token(cluster.node(0)))))
                .isTrue();

        assertThat(elements(cluster.node(1))).containsExactly(1);
        assertThat(cluster.network().nowNanos() - before)
                .as("before the next comparison")
                .isLessThan(SECOND);
    }

    @Test
    void a_token_omits_departed_nodes_and_a_new_node_waits_until_it_has_their_writes() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        for (int run = 0; run < 20; run++) {
            add(cluster.node(2), run);
            cluster.runFor(SECOND);
            cluster.crash(2);
            cluster.runFor(2 * SECOND);
            cluster.start(2);
        }
        cluster.runFor(5 * SECOND);
        SessionToken token = token(cluster.node(0));
        assertThat(token.toString()).hasSizeLessThan(60);

        SimulatedCluster.Node joined = cluster.start(3);

        assertThat(isReached(catchUp(cluster, joined, token))).isTrue();
        assertThat(elements(joined)).hasSize(20);
    }

    @Test
    void writes_lost_with_their_node_or_cluster_are_reported_as_lost_without_waiting() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        cluster.runFor(4 * SECOND);
        add(cluster.node(2), 1);
        SessionToken unsent = token(cluster.node(2));
        cluster.crash(2);
        long before = cluster.network().nowNanos();

        WaitOutcome lost = catchUp(cluster, cluster.node(0), unsent);

        assertThat(lost).isEqualTo(new WaitOutcome(1, 0, 1, true));
        assertThat(cluster.network().nowNanos() - before).isLessThan(5 * SECOND);

        SimulatedCluster another = new SimulatedCluster(2, CrdtSettings.lan(), 0);
        another.start(1, 99);
        add(another.node(1), 1);
        cluster.runFor(5 * SECOND);

        assertThat(catchUp(cluster, cluster.node(0), token(another.node(1))).isUnsatisfiable())
                .isTrue();
    }

    @Test
    void a_lost_write_is_reported_as_lost_although_a_later_one_of_its_node_has_arrived() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 2);
        cluster.runFor(4 * SECOND);
        cluster.isolate(1);
        add(cluster.node(1), 1);
        cluster.runFor(30 * MILLI);
        cluster.network().heal();
        add(cluster.node(1), 2);
        SessionToken token = token(cluster.node(1));
        cluster.runFor(30 * MILLI);

        cluster.crash(1);

        assertThat(catchUp(cluster, cluster.node(0), token).isUnsatisfiable()).isTrue();
        assertThat(elements(cluster.node(0))).containsExactly(2);
    }

    @Test
    void forged_tokens_wait_in_bounded_numbers_and_cause_little_traffic() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        cluster.runFor(4 * SECOND);
        SimulatedCluster.Node node = cluster.node(0);
        SortedMap<Integer, CausalContext> seen = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            seen.put(shard, CausalContext.of(cluster.node(1).id.uid(), 1, 1L << 40));
        }
        SessionToken forged = new SessionToken(seen, 0);
        cluster.sentFrames = 0;

        for (int number = 0; number < 1500; number++) {
            node.replicator.requestCatchUp(cluster.network().nowNanos(), number, forged, TIMEOUT);
        }
        cluster.runFor(2 * SECOND);

        assertThat(node.replicator.drainOutcomes(cluster.network().nowNanos()))
                .hasSize(1500 - 4)
                .containsOnlyOnce(new WaitOutcome(4, 0, Key.SHARDS, false));
        assertThat(cluster.sentFrames).isLessThan(5 * Key.SHARDS);
    }
}
