package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.element;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.handover.HandOver;
import dev.muster.crdt.replication.SimulatedCluster.Node;
import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.MembershipEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Restarts, downs, cuts off and adds nodes while every node keeps {@linkplain SteadyLoad writing and deleting}, and
 * requires each write, request, join and clean-up to complete in time. The clock of a deadline stands still only while
 * links are cut, and while a stopped node is still a member.
 *
 * <p>The bandwidth is limited, and the protocol's limits are so small that transfers take many messages, contexts are
 * truncated and records overflow.
 */
final class LoadSchedule {
    /** The time for a write to be visible on all nodes that have started, and for a flush, a token or a take. */
    static final Duration REQUEST_TIME = Duration.ofSeconds(15);
    /** The time for a join, and for a clean-up or a hand-over. */
    static final Duration RECOVERY_TIME = Duration.ofSeconds(30);

    private static final long STEP_NANOS = 100 * MILLI;
    private static final CrdtSettings SETTINGS = CrdtSettings.lan().withFlushInterval(Duration.ofNanos(STEP_NANOS));
    private static final Duration NEVER = Duration.ofDays(1);
    private static final int REMOVAL_RECORDS = 40;
    private static final int ARCHIVED_ELEMENTS = 300;
    private static final Key ARCHIVE = SteadyLoad.beside(SteadyLoad.SET, "archive");
    private static final Key STALE = SteadyLoad.beside(SteadyLoad.SET, "stale");
    private static final Key STOCK = new Key("stock", Key.Type.BOUNDED_COUNTER);

    /** How often each rare path ran. */
    final Map<String, Integer> paths = new TreeMap<>();
    /** The longest time that each kind of task took, in milliseconds. */
    final Map<String, Long> longestMillis = new TreeMap<>();

    final SimulatedCluster cluster;
    /** Runs on each message that arrives, to plant a bug. */
    SimulatedCluster.Tampering receiving = (at, message) -> message;

    private final int seed;
    private final Random random;
    private final boolean isLossy;
    private final boolean isTakeoverPrompt;
    private final SteadyLoad load;
    private final List<Integer> freeAddresses =
            new ArrayList<>(IntStream.range(0, 6).boxed().toList());
    /** The nodes that have started and are not stopping. They carry the load. */
    private final List<Node> serving = new ArrayList<>();

    private final List<Task> tasks = new ArrayList<>();
    private final Map<Long, Runnable> requests = new HashMap<>();
    private final Map<Node, Integer> archivedWritesReceived = new LinkedHashMap<>();
    private long lastRequestId;
    private long healthyNanos;
    private long disturbedUntilNanos;
    private int departures;
    private int steps;

    /** Something that must happen by a deadline, unless its owner stops first. */
    private record Task(String kind, Node owner, long sinceNanos, Duration limit, BooleanSupplier isDone) {}

    LoadSchedule(int seed) {
        this.seed = seed;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.cluster = new SimulatedCluster(seed, SETTINGS, 0);
        this.load = new SteadyLoad(seed, random);
        this.isLossy = random.nextBoolean();
        this.isTakeoverPrompt = random.nextBoolean();
        Collections.shuffle(freeAddresses, random);
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("kept")));
        cluster.limits = new ReplicationLimits(
                4096, 10 + random.nextInt(20), REMOVAL_RECORDS, isTakeoverPrompt ? Duration.ZERO : NEVER);
        long delay = (1 + random.nextInt(100)) * MILLI;
        cluster.faults(LinkFaults.quiet()
                .withLoss(isLossy ? random.nextDouble() * 0.05 : 0)
                .withDuplication(isLossy ? 0.02 : 0)
                .withDelay(Delay.between(isLossy ? MILLI : delay, delay))
                .withBandwidth(new Bandwidth(30_000 + random.nextInt(100_000), 1 << 20)));
        cluster.receiving = (at, message) -> observe(at, receiving.tampered(at, message));
    }

    void run() {
        Node founder = join();
        runUntil(() -> serving.contains(founder));
        fill(founder);
        join();
        join();
        runUntil(() -> serving.size() == 3);
        for (int round = 0; round < 2; round++) {
            runFor(random.nextInt(3000) * MILLI);
            switch (random.nextInt(5)) {
                case 0 -> leave(pick());
                case 1 -> down(pick());
                case 2 -> cutOff(pick(), (2 + random.nextInt(4)) * SECOND);
                case 3 -> downDuringJoin();
                default -> plantStaleWrite();
            }
            while (cluster.all().size() < 3) {
                join();
            }
            runUntil(() -> serving.size() == cluster.all().size());
        }
        List<Task> last = List.copyOf(tasks);
        runUntil(() -> Collections.disjoint(tasks, last));
        requireExactValues();
    }

    /** Writes a set that has as many holes as elements, and the value of the bounded counter. */
    private void fill(Node node) {
        for (int number = 0; number < 2 * ARCHIVED_ELEMENTS; number++) {
            byte[] content = Arrays.copyOf(element(number), 200);
            SteadyLoad.add(node, ARCHIVE, content);
            if (number % 2 == 0) {
                SteadyLoad.remove(node, ARCHIVE, content);
            }
        }
        node.store.write(STOCK.shard(), shard -> BoundedCounter.in(shard, STOCK).added(node.id.uid(), 1_000_000));
        runFor(SECOND);
    }

    private Node pick() {
        return serving.get(random.nextInt(serving.size()));
    }

    private Node join() {
        Node node = cluster.start(freeAddresses.remove(random.nextInt(freeAddresses.size())));
        count(node == cluster.all().get(0) ? "the log writer joins" : "another node joins");
        Predicate<Node> hasEarlierWrites = load.writesHeldByAll(serving);
        boolean isFounder = cluster.all().size() == 1;
        int departuresBefore = departures;
        long received = request("join", node, RECOVERY_TIME, () -> {
            assertThat(hasEarlierWrites.test(node))
                    .as(label("a node has all data when it joins"))
                    .isTrue();
            assertThat(keyAt(node, ARCHIVE).contents())
                    .as(label("archive"))
                    .isEqualTo(isFounder ? 0 : ARCHIVED_ELEMENTS);
            if (!isLossy && departures == departuresBefore) {
                assertThat(archivedWritesReceived.getOrDefault(node, 0))
                        .as(label("a node receives the data about once"))
                        .isLessThanOrEqualTo(ARCHIVED_ELEMENTS * 3 / 2);
            }
            long restored = request("restore", node, REQUEST_TIME, () -> {
                serving.add(node);
                load.onStarted(node);
            });
            node.replicator.requestCatchUp(now(), restored, SessionToken.NONE, NEVER);
        });
        node.replicator.requestTransfer(now(), received, DataTransfers.Goal.JOINED, NEVER);
        return node;
    }

    private void leave(Node node) {
        count("leave");
        cluster.all().forEach(other -> other.hears(new MembershipEvent.Leaving(node.id)));
        node.replicator.onStopping();
        long held = request("leave", node, REQUEST_TIME, () -> {});
        node.replicator.requestTransfer(now(), held, DataTransfers.Goal.HELD_BY_REMAINING, NEVER);
        runUntil(() -> !requests.containsKey(held));
        serving.remove(node);
        node.close();
        runFor(500 * MILLI);
        stop(node);
    }

    private void down(Node node) {
        count("down");
        cutOff(node, random.nextInt(3000) * MILLI);
        stop(node);
    }

    private void downDuringJoin() {
        Node joiner = join();
        runUntil(() -> archivedWritesReceived.getOrDefault(joiner, 0) > 0);
        count("down during a join");
        Node source = cluster.all().stream()
                .filter(node -> node.id.equals(joiner.sender) && serving.contains(node))
                .findFirst()
                .orElseGet(this::pick);
        stop(source);
    }

    private void cutOff(Node node, long nanos) {
        cluster.isolate(node.id.port() - 1000);
        disturbedUntilNanos = now() + nanos;
        runFor(nanos);
        cluster.network().heal();
    }

    private void stop(Node node) {
        departures++;
        load.onStopped(node);
        serving.remove(node);
        tasks.removeIf(task -> task.owner == node);
        cluster.crash(node.id.port() - 1000);
        node.replicator.releaseRights();
        HandOver handOver = new HandOver(node.id.uid(), 1, DurableKeyPrefixes.NONE, node.store.collectHandOver());
        disturbedUntilNanos = now() + 1200 * MILLI;
        runFor(1200 * MILLI);
        freeAddresses.add(node.id.port() - 1000);
        post(handOver);
        expectEverywhere(
                "departed sessions removed", RECOVERY_TIME, other -> hasNoWriteOf(other, SteadyLoad.ROOM, node));
        if (isTakeoverPrompt) {
            expectEverywhere("total taken over", RECOVERY_TIME, other -> hasNoWriteOf(other, SteadyLoad.VISITS, node));
        }
    }

    /** Like a courier, a node posts the hand-over again now and then, because the member that merges it may stop. */
    private void post(HandOver handOver) {
        int[] polls = {0};
        expect("hand-over", null, RECOVERY_TIME, () -> {
            Node poster = pick();
            if (polls[0]++ % 50 == 0 && !handOver.isMergedInto(poster.store)) {
                handOver.post(poster.store, poster.id.uid());
            }
            boolean isMerged = serving.stream().allMatch(node -> handOver.isMergedInto(node.store));
            if (isMerged) {
                serving.forEach(node -> reclaim(node, handOver.replica()));
            }
            return isMerged;
        });
    }

    /** The rights of a node that was downed while it gave some away stay frozen until an operator reclaims them. */
    private void reclaim(Node at, long replica) {
        at.store.write(STOCK.shard(), shard -> {
            Delta release = BoundedCounter.in(shard, STOCK).released(at.id.uid(), List.of(replica));
            if (!release.isEmpty()) {
                count("rights reclaimed");
            }
            return release;
        });
    }

    /** Gives one node the dot of a removal without its effect, which only a comparison of digests can find. */
    private void plantStaleWrite() {
        count("stale write");
        Node writer = serving.get(0);
        Node stale = serving.get(1);
        byte[] content = element(steps);
        SteadyLoad.add(writer, STALE, content);
        runUntil(() -> keyAt(stale, STALE).contains(content));
        SteadyLoad.remove(writer, STALE, content);
        Shard shard = writer.store.shard(STALE.shard());
        long last = shard.context().last(writer.id.uid());
        // A third node gets the effect, so that it is not lost if the writer stops.
        serving.get(2).store.join(STALE.shard(), shard.delta(CausalContext.of(writer.id.uid(), last, last), 1));
        stale.store.join(STALE.shard(), new Delta(List.of(), List.of(), CausalContext.of(writer.id.uid(), last, last)));
        writer.store.dropReplacements(
                STALE.shard(),
                CausalContext.of(writer.id.uid(), last, last)
                        .union(keyAt(stale, STALE).dotsOf(content)));
        expectEverywhere(
                "stale write removed",
                RECOVERY_TIME,
                node -> !keyAt(node, STALE).contains(content));
    }

    private static boolean hasNoWriteOf(Node at, Key key, Node departed) {
        return keyAt(at, key).dotsBy(departed.id.uid()).isEmpty();
    }

    private static DotStore keyAt(Node node, Key key) {
        return node.store.shard(key.shard()).key(key);
    }

    private ReplicationMessage observe(Node at, ReplicationMessage message) {
        if (message instanceof ReplicationMessage.Deltas deltas) {
            for (ReplicationMessage.ShardDelta part : deltas.parts()) {
                long archived = part.delta().writes().stream()
                        .filter(write -> write.key().equals(ARCHIVE))
                        .count();
                archivedWritesReceived.merge(at, (int) archived, Integer::sum);
                if (serving.contains(at) && !part.delta().dead().isEmpty()) {
                    count("sweep of a serving node");
                }
            }
        } else if (message instanceof ReplicationMessage.FetchMissing fetch
                && fetch.context().runCount() == cluster.limits.contextRuns()) {
            count("truncated context");
        } else if (message instanceof ReplicationMessage.DigestMismatch) {
            count("digest mismatch");
        }
        return message;
    }

    private void runFor(long nanos) {
        long endNanos = now() + nanos;
        runUntil(() -> now() >= endNanos);
    }

    private void runUntil(BooleanSupplier condition) {
        long startNanos = now();
        while (!condition.getAsBoolean()) {
            assertThat(now() - startNanos).as(label("the schedule goes on")).isLessThan(3 * RECOVERY_TIME.toNanos());
            serving.forEach(load::step);
            if (steps++ % 5 == 0 && !serving.isEmpty()) {
                probe(pick());
            }
            advance();
        }
    }

    private void advance() {
        healthyNanos += now() < disturbedUntilNanos ? 0 : STEP_NANOS;
        cluster.runFor(STEP_NANOS);
        for (Node node : cluster.all()) {
            for (WaitOutcome outcome : node.replicator.drainOutcomes(now())) {
                // Writes of a stopped node count as lost until its hand-over has been merged.
                boolean isLostToken = outcome.isUnsatisfiable() && departures > 0;
                Runnable check = requests.remove(outcome.requestId());
                if (!isLostToken) {
                    assertThat(outcome.reached()).as(label("request")).isGreaterThanOrEqualTo(outcome.needed());
                    check.run();
                }
            }
            for (TakeResult result : node.replicator.drainTakeResults(now())) {
                assertThat(result.status()).as(label("take")).isEqualTo(TakeResult.Status.TAKEN);
                requests.remove(result.requestId()).run();
            }
        }
        serving.forEach(load::requirePlausibleCounter);
        for (Task task : List.copyOf(tasks)) {
            long millis = (healthyNanos - task.sinceNanos) / MILLI;
            if (task.isDone.getAsBoolean()) {
                tasks.remove(task);
                longestMillis.merge(task.kind, millis, Math::max);
            } else if (millis > task.limit.toMillis()) {
                throw new AssertionError(label(task.kind + " must complete within " + task.limit));
            }
        }
    }

    /** Starts one of the things that an application does, and expects it to complete. */
    private void probe(Node node) {
        node.store.drainDirtyShards(node.replicator::onLocalWrite);
        Predicate<Node> hasWrites = load.writesOf(node);
        switch (random.nextInt(6)) {
            case 0 -> expect("write", node, REQUEST_TIME, () -> serving.stream().allMatch(hasWrites));
            case 1 -> {
                long id = request(
                        "flush to all",
                        node,
                        REQUEST_TIME,
                        () -> assertThat(cluster.all())
                                .as(label("a flush covers all writes and removals"))
                                .filteredOn(serving::contains)
                                .allMatch(hasWrites));
                node.replicator.requestFlush(now(), id, Level.ALL, NEVER);
            }
            case 2 ->
                node.replicator.requestFlush(
                        now(), request("flush to the store", node, RECOVERY_TIME, () -> {}), Level.STORED, NEVER);
            case 3 -> {
                Node reader = pick();
                Predicate<Node> hasSetWrites = load.setWritesOf(node);
                long id = request(
                        "token",
                        reader,
                        REQUEST_TIME,
                        () -> assertThat(hasSetWrites.test(reader))
                                .as(label("a token covers all writes and removals"))
                                .isTrue());
                reader.replicator.requestCatchUp(
                        now(), id, node.store.createToken(node.store.slot(SteadyLoad.SET)), NEVER);
            }
            case 4 ->
                node.replicator.requestTake(now(), request("take", node, RECOVERY_TIME, () -> {}), STOCK, 1, NEVER);
            default -> {
                Key field = load.addAndDeleteField(node);
                expect(
                        "deleted counter collected",
                        node,
                        RECOVERY_TIME,
                        () -> serving.stream()
                                .allMatch(other -> keyAt(other, field).isEmpty()));
            }
        }
    }

    private long request(String kind, Node node, Duration limit, Runnable check) {
        long id = ++lastRequestId;
        requests.put(id, check);
        expect(kind, node, limit, () -> !requests.containsKey(id));
        return id;
    }

    private void expectEverywhere(String kind, Duration limit, Predicate<Node> condition) {
        expect(kind, null, limit, () -> serving.stream().allMatch(condition));
    }

    private void expect(String kind, Node owner, Duration limit, BooleanSupplier isDone) {
        tasks.add(new Task(kind, owner, healthyNanos, limit, isDone));
    }

    private void requireExactValues() {
        for (int step = 0;
                step < 300 && !(tasks.isEmpty() && step > 0 && step % 5 == 0 && cluster.areEqual());
                step++) {
            advance();
        }
        assertThat(cluster.areEqual()).as(label("equal")).isTrue();
        load.requireExactValues(serving);
    }

    private void count(String path) {
        paths.merge(path, 1, Integer::sum);
    }

    private long now() {
        return cluster.network().nowNanos();
    }

    private String label(String text) {
        return text + ", seed " + seed + " at " + now() / MILLI + " ms";
    }
}
