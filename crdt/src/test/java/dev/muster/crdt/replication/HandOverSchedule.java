package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.OperationLog;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.handover.HandOver;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.MembershipEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;

/**
 * Writes on both sides of partitions until the smaller side is downed, then delivers its hand-overs late, repeatedly
 * and in any order, while counters are taken over, rights are reclaimed and keys expire. The result must equal a model
 * of all writes that returned.
 *
 * <p>Each addition to a counter has its own two bits, so a value shows which additions a reset has seen, and which were
 * lost or counted twice.
 */
final class HandOverSchedule {
    private static final CrdtSettings SETTINGS = CrdtSettings.lan().withFlushInterval(Duration.ofMillis(100));
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(6);
    private static final int MAX_ADDITIONS = 31;
    private static final String NAME = "a";
    private static final int SHARD = new Key(NAME, Key.Type.SET).shard();
    private static final Key MAP = new Key("map", Key.Type.MAP);
    private static final List<Key> COUNTERS = List.of(
            Handles.counter("count"), MAP.in("field", Key.Type.COUNTER), new Key("grow", Key.Type.GROW_ONLY_COUNTER));
    private static final Key STOCK = new Key("stock", Key.Type.BOUNDED_COUNTER);
    private static final Key EXPIRING = new Key("temp/set", Key.Type.SET);
    private static final Key EXPIRING_COUNTER = Handles.counter("temp/count");

    /** Changes each hand-over before it is posted, to plant a bug. */
    UnaryOperator<HandOver> tampering = handOver -> handOver;

    private final int seed;
    private final Random random;
    private final SimulatedCluster cluster;
    private final boolean isTakeoverPrompt;
    private final OperationLog log = new OperationLog(NAME, replica -> false);
    private final List<SimulatedCluster.Node> everyNode = new ArrayList<>();
    private final List<List<byte[]>> handOvers = new ArrayList<>();
    private final List<Integer> addresses =
            new ArrayList<>(IntStream.range(0, 20).boxed().toList());
    private final int[] additionCounts = new int[COUNTERS.size()];
    private final long[] expectedValues = new long[COUNTERS.size()];
    private final List<Long> expiringWriteNanos = new ArrayList<>();
    private CausalContext loggedDots = CausalContext.EMPTY;
    private long expectedStock;
    private boolean hasReclaimed;

    HandOverSchedule(int seed) {
        this.seed = seed;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.cluster = new SimulatedCluster(seed, SETTINGS, 0);
        this.isTakeoverPrompt = random.nextBoolean();
        Collections.shuffle(addresses, random);
        cluster.faults(LinkFaults.quiet()
                .withLoss(random.nextDouble() * 0.1)
                .withDuplication(0.1)
                .withDelay(Delay.between(MILLI, 60 * MILLI)));
    }

    void run() {
        int size = random.nextBoolean() ? 3 : 5;
        for (int round = 0; round < 2; round++) {
            while (cluster.all().size() < size) {
                start();
            }
            settle();
            write(cluster.all(), 12);
            downMinority();
            write(cluster.all(), 4);
            cluster.runFor(random.nextInt(6) * SECOND);
            write(cluster.all(), 4);
            postSome(random.nextInt(3));
        }
        postSome(2);
        write(cluster.all(), 4);
        for (List<byte[]> chunks : handOvers) {
            HandOver handOver = post(chunks);
            runUntil("merged", () -> handOver.isMergedInto(cluster.all().get(0).store));
        }
        postSome(1);
        runUntil(
                "cleaned up",
                () -> cluster.areEqual()
                        && Stream.of(HiddenKeys.HAND_OVERS, EXPIRING, HiddenKeys.expiryStamp(EXPIRING.name()))
                                .allMatch(key -> shardOf(key).key(key).isEmpty())
                        && PNCounter.in(shardOf(EXPIRING_COUNTER), EXPIRING_COUNTER)
                                .isEmpty());
        check();
    }

    private void start() {
        List<String> roles = new ArrayList<>(Crdts.roles(List.of()));
        roles.addAll(Crdts.expiryRoles(Map.of("temp/", TIME_TO_LIVE)));
        cluster.capabilities = MemberCapabilities.fromRoles(roles);
        cluster.limits = cluster.limits.withTakeoverDelay(isTakeoverPrompt ? Duration.ZERO : Duration.ofMinutes(10));
        everyNode.add(cluster.start(addresses.remove(0)));
    }

    private void downMinority() {
        List<SimulatedCluster.Node> all = cluster.all();
        List<SimulatedCluster.Node> minority = new ArrayList<>(all);
        Collections.shuffle(minority, random);
        minority.subList(1 + random.nextInt(all.size() / 2), minority.size()).clear();
        List<SimulatedCluster.Node> majority = new ArrayList<>(all);
        majority.removeAll(minority);
        if (random.nextInt(3) == 0) {
            cluster.network().cut(addressesOf(majority), addressesOf(minority));
            write(all, 4);
        }
        cluster.network().partition(addressesOf(minority), addressesOf(majority));
        write(all, 10);
        minority.forEach(node -> majority.forEach(other -> node.hears(new MembershipEvent.Unreachable(other.id))));
        minority.forEach(node -> cluster.remove(node.id.port() - 1000));
        cluster.runFor(random.nextInt(5) * SECOND);
        List<SimulatedCluster.Node> running = new ArrayList<>(all);
        for (SimulatedCluster.Node node : minority) {
            write(running, 5);
            cluster.network().crash(node.id.address());
            running.remove(node);
            node.replicator.releaseRights();
            handOvers.add(
                    new HandOver(node.id.uid(), 1, DurableKeyPrefixes.NONE, node.store.collectHandOver()).toChunks());
        }
        cluster.network().heal();
    }

    private static List<String> addressesOf(List<SimulatedCluster.Node> nodes) {
        return nodes.stream().map(node -> node.id.address()).toList();
    }

    private void postSome(int count) {
        for (int posted = 0; posted < count; posted++) {
            post(handOvers.get(random.nextInt(handOvers.size())));
            write(cluster.all(), 2);
            cluster.runFor(random.nextInt(4) * SECOND);
        }
    }

    private HandOver post(List<byte[]> chunks) {
        SimulatedCluster.Node poster = pick(cluster.all());
        HandOver handOver =
                tampering.apply(HandOver.fromChunks(chunks, Assertions::fail).get(0));
        handOver.post(poster.store, poster.id.uid());
        return handOver;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void write(List<SimulatedCluster.Node> nodes, int count) {
        for (int written = 0; written < count; written++) {
            CrdtStore store = pick(nodes).store;
            store.update(SHARD, shard -> log.write(shard, store.replica(), random));
            loggedDots = loggedDots.union(store.shard(SHARD).context());
            switch (random.nextInt(4)) {
                case 0 -> writeStock(store, pick(nodes).id.uid());
                case 1 -> writeExpiring(store);
                default -> writeCounter(store, random.nextInt(COUNTERS.size()));
            }
            cluster.runFor(random.nextInt(150) * MILLI);
        }
    }

    private void writeCounter(CrdtStore store, int index) {
        Key key = COUNTERS.get(index);
        CounterSlot slot = store.counterSlot(key);
        if (random.nextInt(5) > 0 && additionCounts[index] < MAX_ADDITIONS) {
            long amount = 1L << (2 * additionCounts[index]++);
            slot.add(amount);
            expectedValues[index] |= amount;
            return;
        }
        expectedValues[index] &= ~slot.value();
        if (key.map() != null) {
            store.delete(MAP);
        } else if (key.type() == Key.Type.COUNTER && random.nextBoolean()) {
            store.resetCounter(slot);
        } else {
            store.delete(key);
        }
    }

    private void writeStock(CrdtStore store, long other) {
        long self = store.replica();
        long amount = 1L + random.nextInt(9);
        store.update(STOCK.shard(), shard -> {
            BoundedCounter stock = BoundedCounter.in(shard, STOCK);
            int choice = random.nextInt(10);
            if (choice < 4) {
                expectedStock += amount;
                return stock.added(self, amount);
            } else if (choice < 8) {
                Delta taken = stock.removed(self, amount);
                expectedStock -= taken.isEmpty() ? 0 : amount;
                return taken;
            } else if (choice < 9) {
                return stock.given(self, other, amount);
            }
            Delta reclaimed = stock.released(self, store.settledReplicaIds());
            hasReclaimed |= !reclaimed.isEmpty();
            return reclaimed;
        });
    }

    /** An element that this node has seen may be gone only if its time to live has passed. */
    private void writeExpiring(CrdtStore store) {
        byte[] element = DurableSchedule.element(expiringWriteNanos.size());
        long writtenNanos = cluster.network().nowNanos();
        expiringWriteNanos.add(writtenNanos);
        store.update(EXPIRING.shard(), shard -> AWSet.in(shard, EXPIRING).added(store.replica(), element));
        store.counterSlot(EXPIRING_COUNTER).add(1);
        cluster.network()
                .scheduleAt(
                        writtenNanos + TIME_TO_LIVE.toNanos() - 2 * MILLI,
                        () -> assertThat(AWSet.in(store.shard(EXPIRING.shard()), EXPIRING)
                                        .contains(element))
                                .as("not expired early, seed %d", seed)
                                .isTrue());
    }

    private void settle() {
        runUntil("equal", cluster::areEqual);
    }

    private void runUntil(String what, BooleanSupplier condition) {
        for (int step = 0; !condition.getAsBoolean(); step++) {
            assertThat(step).as("%s, seed %d", what, seed).isLessThan(120);
            cluster.runFor(SECOND / 2);
        }
    }

    private Shard shardOf(Key key) {
        return cluster.all().get(0).store.shard(key.shard());
    }

    private void check() {
        Shard shard = cluster.all().get(0).store.shard(SHARD);
        assertThat(log.shown(shard)).as("seed %d", seed).isEqualTo(log.specified(loggedDots));

        Set<Key> reportedLate = new HashSet<>();
        everyNode.forEach(node -> node.replicator
                .drainHandOverReports()
                .forEach(report -> reportedLate.addAll(report.incompleteCounters())));

        for (int index = 0; index < COUNTERS.size(); index++) {
            Key key = COUNTERS.get(index);
            long value = PNCounter.in(shardOf(key), key).value();
            // A reset that comes after the takeover may miss additions, but each still counts at most once.
            long mayRemain =
                    isTakeoverPrompt && reportedLate.contains(key) ? 0x1555555555555555L & ~expectedValues[index] : 0;
            assertThat(Long.toString(value & ~mayRemain, 4))
                    .as("%s, seed %d", key.field(), seed)
                    .isEqualTo(Long.toString(expectedValues[index], 4));
        }

        BoundedCounter stock = BoundedCounter.in(shardOf(STOCK), STOCK);
        assertThat(stock.value()).as("stock, seed %d", seed).isEqualTo(Math.max(0, expectedStock));
        if (!hasReclaimed) {
            assertThat(cluster.all().stream()
                            .mapToLong(node -> stock.rights(node.id.uid()))
                            .sum())
                    .as("rights, seed %d", seed)
                    .isLessThanOrEqualTo(expectedStock);
        }
    }
}
