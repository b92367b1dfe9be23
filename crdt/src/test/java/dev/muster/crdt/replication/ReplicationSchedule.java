package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.OperationLog;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Runs random writes of every type under random faults, reproducibly for a seed. At all times, each initial node must
 * show the values implied by the operations it has observed.
 *
 * <p>A late joiner can receive a write before the record of what it replaced, if all other nodes have had both for a
 * long time. It is therefore checked only for converging with the initial nodes.
 */
final class ReplicationSchedule {
    /** The last name is a field of a map. */
    private static final List<String> NAMES = List.of("a", "b", "c" + Key.DIVIDER + "field");

    private final int seed;
    private final int firstNodes;
    private final Random random;
    private final SimulatedCluster cluster;
    private final Map<String, OperationLog> logs = new HashMap<>();
    private final Map<String, CausalContext> checked = new HashMap<>();
    private long events;

    ReplicationSchedule(int seed) {
        this(seed, 3);
    }

    ReplicationSchedule(int seed, int firstNodes) {
        this.firstNodes = firstNodes;
        this.seed = seed;
        this.random = new Random(seed);
        this.cluster = new SimulatedCluster(seed, CrdtSettings.lan(), firstNodes);
        NAMES.forEach(name -> logs.put(name, new OperationLog(name, replica -> replica <= firstNodes)));
        cluster.faults(LinkFaults.quiet()
                .withLoss(random.nextDouble() * 0.4)
                .withDuplication(0.2)
                .withDelay(Delay.between(1000, (1 + random.nextInt(300)) * MILLI)));
        int every = firstNodes > PeerOverlay.MAX_FULL_MESH_SIZE ? firstNodes : 1;
        cluster.network().setCheckAfterEachEvent(() -> {
            if (events++ % every == 0) {
                check();
            }
        });
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    /** Writes before, during and after the isolation of one node. */
    void writeThroughAPartition() {
        write(20);
        cluster.isolate(random.nextInt(3));
        write(20);
        cluster.network().heal();
        write(20);
    }

    /** Writes while nodes crash, restart as new incarnations, and join. */
    void writeThroughCrashesAndJoins() {
        List<Integer> up =
                new ArrayList<>(IntStream.range(0, firstNodes).boxed().toList());
        for (int round = 0; round < 5; round++) {
            write(12);
            Integer number = random.nextInt(5);
            if (!up.contains(number)) {
                cluster.start(number);
                up.add(number);
            } else if (up.size() > 2) {
                cluster.crash(number);
                up.remove(number);
            }
            // Sometimes long enough for the survivors to take over the state of the crashed nodes.
            cluster.runFor(random.nextBoolean() ? random.nextInt(8) * SECOND : 0);
        }
    }

    void write(int count) {
        for (int i = 0; i < count; i++) {
            String name = NAMES.get(random.nextInt(NAMES.size()));
            List<SimulatedCluster.Node> nodes = cluster.all();
            CrdtStore store = nodes.get(random.nextInt(nodes.size())).store;
            store.write(shardOf(name), now -> logs.get(name).write(now, store.replica(), random));
            cluster.runFor(random.nextInt(40) * MILLI);
        }
    }

    /** Heals the partition, waits, and asserts that all replicas are equal. */
    void requireThatAllBecomeEqual() {
        cluster.network().heal();
        cluster.faults(LinkFaults.harsh());
        cluster.runFor(20 * SECOND);
        // Occasionally a node is still discarding data that it had retained for others, or anti-entropy is still
        // repairing a shard because its messages were lost.
        for (int second = 0; second < 40 && !(isEverythingAcknowledged() && cluster.areEqual()); second++) {
            cluster.runFor(SECOND);
        }
        assertThat(isEverythingAcknowledged()).as("acknowledged, seed %d", seed).isTrue();
        assertThat(cluster.areEqual()).as("equal, seed %d", seed).isTrue();
    }

    private boolean isEverythingAcknowledged() {
        return cluster.all().stream().allMatch(node -> node.replicator.isFullyDrained());
    }

    private void check() {
        for (SimulatedCluster.Node node : cluster.all()) {
            for (String name : NAMES) {
                Shard now = node.store.shard(shardOf(name));
                if (node.id.uid() <= firstNodes && !now.context().equals(checked.put(node.id + name, now.context()))) {
                    assertThat(logs.get(name).shown(now))
                            .as(() -> "seed " + seed + ", " + name + " at " + node.id + ": "
                                    + logs.get(name).told(now))
                            .isEqualTo(logs.get(name).specified(now.context()));
                }
            }
        }
    }

    private static int shardOf(String name) {
        return new Key(name, Key.Type.SET).shard();
    }
}
