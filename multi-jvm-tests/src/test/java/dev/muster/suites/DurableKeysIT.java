package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.MapHandle;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that durable keys survive when the whole cluster stops while all its nodes are writing. */
@Tag("chaos")
class DurableKeysIT {
    private static final String DURABLE = "-Dmuster.durable-keys=kept/";
    private static final int KILLS = Integer.getInteger("muster.kills", 50);

    /** The number of steps that the writer in this node's JVM has flushed. */
    private static final AtomicLong FLUSHED = new AtomicLong();

    @Nested
    class InCassandra {
        @BeforeAll
        static void start() throws IOException, InterruptedException {
            OnCassandra.requireServer();
            OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
        }

        @Test
        @ClusterTest(
                setup = OnCassandra.class,
                jvmFlags = {DURABLE, OnCassandra.MAKE_TABLES, "-Dmuster.persistence.cassandra.keyspace=durable_keys"})
        void flushed_writes_survive_killing_all_nodes(Cluster cluster) {
            killAndCheck(cluster, 3);
        }
    }

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    @ClusterTest(jvmFlags = DURABLE)
    void flushed_writes_survive_killing_all_nodes_repeatedly(Cluster cluster) {
        killAndCheck(cluster, KILLS);
    }

    @Test
    @ClusterTest(jvmFlags = DURABLE)
    void a_graceful_shutdown_stores_unflushed_writes(Cluster cluster) {
        cluster.awaitAllUp();
        Consumer<ClusterNode> writeAndStop = node -> {
            node.run(member -> member.counters().get("kept/stops").increment());
            node.stop();
        };

        cluster.nodes().forEach(writeAndStop);
        cluster.recover();
        atOnce(cluster, writeAndStop);
        cluster.recover();

        assertThat(cluster.node("n2")
                        .<Long>call(
                                member -> member.counters().get("kept/stops").value()))
                .isEqualTo(6);
    }

    private static void killAndCheck(Cluster cluster, int kills) {
        cluster.awaitAllUp();
        Map<String, Long> flushed = new ConcurrentHashMap<>();
        for (int round = 0; round < kills; round++) {
            String prefix = "kept/" + cluster.seed() + "/" + round + "/";
            for (ClusterNode node : cluster.nodes()) {
                String key = prefix + node.name();
                node.run(member -> new Thread(() -> write(member, key)).start());
            }
            cluster.awaitOnAll("writes are flushed", member -> FLUSHED.get() >= 20);

            atOnce(cluster, node -> {
                flushed.put(prefix + node.name(), node.call(member -> FLUSHED.get()));
                node.kill();
            });
            cluster.recover();

            Map<String, Long> expected = new TreeMap<>(flushed);
            for (ClusterNode node : cluster.nodes()) {
                node.run(member -> expected.forEach((key, steps) -> check(member, key, steps)));
            }
            cluster.note("kill " + (round + 1) + ": all of "
                    + expected.values().stream().reduce(0L, Long::sum) + " flushes are there");
        }
    }

    private static void atOnce(Cluster cluster, Consumer<ClusterNode> action) {
        cluster.nodes().stream()
                .map(node -> CompletableFuture.runAsync(() -> action.accept(node), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Writes and flushes until the process exits. */
    private static void write(Node node, String key) {
        MapHandle map = node.maps().get(key);
        for (long step = 1; ; step++) {
            map.sets().get("all", Element.longs()).add(step);
            map.sets().get("latest", Element.longs()).add(step);
            map.sets().get("latest", Element.longs()).remove(step - 1);
            map.counters().get("steps").increment();
            node.flush(Level.STORED, Cluster.PATIENCE).toCompletableFuture().join();
            FLUSHED.set(step);
        }
    }

    private static void check(Node node, String key, long steps) {
        MapHandle map = node.maps().get(key);
        Set<Long> all = map.sets().get("all", Element.longs()).values();
        assertThat(all).containsAll(LongStream.rangeClosed(1, steps).boxed().toList());
        assertThat(map.sets().get("latest", Element.longs()).values())
                .isNotEmpty()
                .allMatch(step -> step >= steps);
        assertThat(map.counters().get("steps").value()).isBetween(steps, (long) all.size());
    }
}
