package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.crdt.causal.Key;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Runs random writes and flushes of durable keys while the network and the store fail, and while nodes crash (one or
 * all) or keep running after their removal. Each addition to the counter uses its own bits, so the value shows which
 * were lost or counted twice.
 */
final class DurableSchedule {
    static final Key COUNTER = new Key("kept count", Key.Type.COUNTER);
    static final Key SET = new Key("kept", Key.Type.SET);
    /** A non-durable key that shares the causal context of the durable set. */
    static final Key PASSING = IntStream.range(0, 100_000)
            .mapToObj(number -> new Key("passing " + number, Key.Type.SET))
            .filter(key -> key.shard() == SET.shard())
            .findFirst()
            .orElseThrow();

    final SimulatedCluster cluster;
    private final int seed;
    private final Random random;
    private final List<Call> calls = new ArrayList<>();
    private final Set<Integer> flushed = new TreeSet<>();
    private final List<SimulatedCluster.Node> removed = new ArrayList<>();
    private final List<Integer> addresses =
            new ArrayList<>(IntStream.range(0, 60).boxed().toList());

    /**
     * One call, which adds to the counter, adds its number to both sets, and may remove an earlier number from the
     * durable set.
     */
    private record Call(SimulatedCluster.Node at, int removed) {}

    DurableSchedule(int seed) {
        this.seed = seed;
        this.random = new Random(seed);
        this.cluster = cluster(seed, 0);
        Collections.shuffle(addresses, random);
        cluster.faults(LinkFaults.quiet()
                .withLoss(random.nextDouble() * 0.2)
                .withDuplication(0.1)
                .withDelay(Delay.between(MILLI, 60 * MILLI)));
        cluster.log.failures = random.nextDouble() * 0.1;
    }

    static SimulatedCluster cluster(int seed, int nodes) {
        SimulatedCluster cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 0);
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("kept")));
        IntStream.range(0, nodes).forEach(cluster::start);
        return cluster;
    }

    static byte[] element(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    static AWSet set(SimulatedCluster.Node node, Key key) {
        return AWSet.in(node.store.shard(key.shard()), key);
    }

    static void add(SimulatedCluster.Node node, Key key, int number) {
        node.store.write(key.shard(), shard -> AWSet.in(shard, key).added(node.id.uid(), element(number)));
    }

    static void remove(SimulatedCluster.Node node, int number) {
        node.store.write(SET.shard(), shard -> AWSet.in(shard, SET).removed(node.id.uid(), element(number)));
    }

    void run() {
        for (int round = 0; round < 5; round++) {
            fill();
            cluster.runFor(random.nextInt(8) * SECOND);
            write();
            int victim = numberOf(cluster.all().get(random.nextBoolean() ? 0 : random.nextInt(3)));
            if (random.nextBoolean()) {
                cluster.isolate(victim);
            }
            write();
            switch (random.nextInt(4)) {
                case 0 -> crashAll();
                case 1 -> {
                    removed.add(cluster.node(victim));
                    cluster.remove(victim);
                }
                default -> cluster.crash(victim);
            }
            cluster.runFor(2 * SECOND);
            cluster.network().heal();
        }
        cluster.log.failures = 0;
        cluster.faults(LinkFaults.quiet());
        check();
        crashAll();
        check();
    }

    private void fill() {
        while (cluster.all().size() < 3) {
            cluster.start(addresses.remove(0));
        }
    }

    private void crashAll() {
        cluster.all().forEach(node -> cluster.crash(numberOf(node)));
    }

    private static int numberOf(SimulatedCluster.Node node) {
        return node.id.port() - 1000;
    }

    private void write() {
        List<SimulatedCluster.Node> running = cluster.all();
        running.addAll(removed);
        for (int count = 0; count < 3; count++) {
            SimulatedCluster.Node node = running.get(random.nextBoolean() ? 0 : random.nextInt(running.size()));
            int number = calls.size();
            int earlier = random.nextInt(number + 1);
            calls.add(new Call(node, set(node, SET).contains(element(earlier)) ? earlier : -1));
            remove(node, earlier);
            add(node, SET, number);
            add(node, PASSING, number);
            node.store.counterSlot(COUNTER).add(1L << (2 * number));
            node.store.drainDirtyShards(node.replicator::onLocalWrite);
            if (random.nextInt(4) > 0) {
                node.replicator.requestFlush(
                        cluster.network().nowNanos(), number, Level.STORED, Duration.ofSeconds(20));
            }
            cluster.runFor(random.nextInt(300) * MILLI);
        }
    }

    private void check() {
        fill();
        cluster.runFor(25 * SECOND);
        calls.forEach(call -> call.at.replicator.drainOutcomes(cluster.network().nowNanos()).stream()
                .filter(end -> end.reached() == end.needed())
                .forEach(end -> flushed.add((int) end.requestId())));
        assertThat(cluster.areEqual()).as("equal, seed %d", seed).isTrue();
        SimulatedCluster.Node any = cluster.all().get(0);
        for (int number = 0; number < calls.size(); number++) {
            check(any, number);
        }
        assertThat(any.store.shard(COUNTER.shard()).key(COUNTER).dots().replicas())
                .as("only members have totals, seed %d", seed)
                .isSubsetOf(cluster.all().stream().map(node -> node.id.uid()).toList());
    }

    private void check(SimulatedCluster.Node node, int number) {
        Call call = calls.get(number);
        String what = "call " + number + ", seed " + seed;
        if (cluster.all().contains(call.at)) {
            flushed.add(number); // Write-behind has stored it by now.
            assertThat(set(node, PASSING).contains(element(number)))
                    .as("not durable, %s", what)
                    .isTrue();
        }
        long counted = (node.store.counterSlot(COUNTER).value() >> (2 * number)) & 3;
        assertThat(counted).as("counted, %s", what).isBetween(flushed.contains(number) ? 1L : 0L, 1L);
        if (flushed.contains(number)) {
            assertThat(set(node, SET).contains(element(number))
                            || calls.stream().anyMatch(other -> other.removed == number))
                    .as("added, %s", what)
                    .isTrue();
            assertThat(set(node, SET).contains(element(call.removed)))
                    .as("removed, %s", what)
                    .isFalse();
        }
    }
}
