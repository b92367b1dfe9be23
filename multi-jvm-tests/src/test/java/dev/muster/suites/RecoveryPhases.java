package dev.muster.suites;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.sharding.ShardView;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterEvent;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.Probe;
import dev.muster.testkit.formation.MemberChanged;
import dev.muster.testkit.formation.MemberChanged.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Times the phases of a cluster's recovery from the loss of several nodes, including that of the shard coordinator.
 * The membership phases come from the events of all survivors. The later ones are observed on one survivor, the client,
 * while it writes to every counter. The nodes must host only {@link Counter}.
 */
final class RecoveryPhases {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** An allocated shard implies a new coordinator, so the recovery does not wait for that lookup. */
    private static final Set<Milestone> REQUIRED = EnumSet.complementOf(EnumSet.of(Milestone.NEW_COORDINATOR));

    private enum Milestone {
        NEW_COORDINATOR("the new coordinator has started"),
        FIRST_SHARD("the first lost shard is allocated"),
        LAST_SHARD("the last lost shard is allocated"),
        FIRST_WRITE("the first lost counter has accepted a write"),
        LAST_WRITE("the last lost counter has accepted a write"),
        OTHER_WRITES("all other counters have accepted a write");

        private final String description;

        Milestone(String description) {
            this.description = description;
        }
    }

    private final Cluster cluster;
    private final KeyedCounters counters;
    private final ClusterNode client;
    private final Set<String> killedAddresses;
    private final Set<Integer> lostShards;
    private final Set<String> lostCounters;
    private final long beginNanos;

    /** Records what the nodes host, and starts the clock. Kill them immediately afterward. */
    RecoveryPhases(Cluster cluster, KeyedCounters counters, ClusterNode client, List<ClusterNode> killed) {
        Set<String> addresses = killed.stream().map(ClusterNode::address).collect(toSet());
        List<String> ids = counters.ids();
        this.cluster = cluster;
        this.counters = counters;
        this.client = client;
        this.killedAddresses = addresses;
        this.lostShards = client.call(node -> shardsOn(node, addresses));
        this.lostCounters = client.call(node -> countersOn(node, ids, addresses));
        this.beginNanos = System.nanoTime();
    }

    private static Set<Integer> shardsOn(Node node, Set<String> addresses) {
        return node.shards(Counter.class).stream()
                .filter(shard -> shard.owner() != null
                        && addresses.contains(shard.owner().address()))
                .map(ShardView::number)
                .collect(toSet());
    }

    private static Set<String> countersOn(Node node, List<String> ids, Set<String> addresses) {
        Map<String, CompletableFuture<Optional<NodeId>>> owners = ids.stream()
                .collect(toMap(id -> id, id -> node.where(Counter.class, id).toCompletableFuture()));
        return ids.stream()
                .filter(id ->
                        addresses.contains(owners.get(id).join().orElseThrow().address()))
                .collect(toSet());
    }

    /** Sends the next increment to every counter, and waits until all have accepted it or the time is up. */
    void awaitRecovery(Duration timeout) {
        List<String> ids = counters.ids();
        long number = counters.nextIncrement();
        Set<String> lost = lostCounters;
        Set<Integer> shards = lostShards;
        Set<String> addresses = killedAddresses;
        List<Milestone> missed = client.call(
                node -> {
                    Set<Milestone> reached = ConcurrentHashMap.newKeySet();
                    Consumer<Milestone> reach = milestone -> {
                        if (reached.add(milestone)) {
                            Probe.push(milestone);
                        }
                    };
                    writeAll(node, ids, lost, number, reach);
                    long deadlineNanos = System.nanoTime() + timeout.toNanos();
                    while (!reached.containsAll(REQUIRED) && System.nanoTime() - deadlineNanos < 0) {
                        if (!reached.contains(Milestone.NEW_COORDINATOR)) {
                            pollCoordinator(node, addresses, reach);
                        }
                        pollShards(node, shards, addresses, reach);
                        LockSupport.parkNanos(POLL_NANOS);
                    }
                    return REQUIRED.stream()
                            .filter(milestone -> !reached.contains(milestone))
                            .toList();
                },
                timeout.plusSeconds(10));
        if (!missed.isEmpty()) {
            throw new AssertionError("The recovery did not reach " + missed + " within " + timeout.toSeconds() + " s");
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed write shows as a missed milestone
    private static void writeAll(
            Node node, List<String> ids, Set<String> lost, long number, Consumer<Milestone> reach) {
        List<CompletableFuture<?>> lostWrites = new ArrayList<>();
        List<CompletableFuture<?>> otherWrites = new ArrayList<>();
        for (String id : ids) {
            CompletableFuture<Long> write = KeyedCounters.send(node, id, number);
            if (lost.contains(id)) {
                lostWrites.add(write.thenRun(() -> reach.accept(Milestone.FIRST_WRITE)));
            } else {
                otherWrites.add(write);
            }
        }
        CompletableFuture.allOf(lostWrites.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> reach.accept(Milestone.LAST_WRITE));
        CompletableFuture.allOf(otherWrites.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> reach.accept(Milestone.OTHER_WRITES));
    }

    /** Looks up the actor on the oldest survivor. A query would wait until the coordinator has allocated the shards. */
    @SuppressWarnings("FutureReturnValueIgnored") // the lookup fails until the coordinator exists
    private static void pollCoordinator(Node node, Set<String> killedAddresses, Consumer<Milestone> reach) {
        node.system()
                .classicSystem()
                .actorSelection(OldestMember.among(node, address -> !killedAddresses.contains(address))
                        + "/system/sharding/*Coordinator/singleton/coordinator")
                .resolveOne(Duration.ofSeconds(5))
                .thenRun(() -> reach.accept(Milestone.NEW_COORDINATOR));
    }

    private static void pollShards(Node node, Set<Integer> lost, Set<String> addresses, Consumer<Milestone> reach) {
        long allocated = node.shards(Counter.class).stream()
                .filter(shard -> lost.contains(shard.number()))
                .filter(shard -> shard.owner() != null
                        && !addresses.contains(shard.owner().address()))
                .count();
        if (allocated > 0) {
            reach.accept(Milestone.FIRST_SHARD);
        }
        if (allocated == lost.size()) {
            reach.accept(Milestone.LAST_SHARD);
        }
    }

    /** Returns one line for each phase, with its time since the kill. */
    List<String> describe() {
        List<ClusterEvent> events = cluster.events().stream()
                .filter(event -> event.nanos() - beginNanos >= 0)
                .toList();
        List<String> lines = new ArrayList<>();
        lines.add("killed " + killedAddresses.size() + " nodes with " + lostShards.size() + " shards and "
                + lostCounters.size() + " counters");
        for (Kind kind : List.of(Kind.SUSPECTED, Kind.UNREACHABLE, Kind.DOWNED, Kind.REMOVED)) {
            lines.add(describeMembership(events, kind));
        }
        for (Milestone milestone : Milestone.values()) {
            String time = events.stream()
                    .filter(event -> event.value().equals(milestone))
                    .findFirst()
                    .map(event -> seconds(event.nanos() - beginNanos))
                    .orElse("not observed");
            lines.add(milestone.description + ": " + time);
        }
        return lines;
    }

    /** A survivor can skip a kind of event, for example when a member is downed before it is suspected. */
    private String describeMembership(List<ClusterEvent> events, Kind kind) {
        LongSummaryStatistics nanos = events.stream()
                .filter(event -> event.as(MemberChanged.class)
                        .filter(changed -> changed.kind() == kind && killedAddresses.contains(changed.address()))
                        .isPresent())
                .mapToLong(event -> event.nanos() - beginNanos)
                .summaryStatistics();
        String times = nanos.getCount() == 0
                ? "not observed"
                : seconds(nanos.getMin()) + " to " + seconds(nanos.getMax()) + " (" + nanos.getCount() + " events)";
        return "survivors see killed nodes as " + kind.name().toLowerCase(Locale.ROOT) + ": " + times;
    }

    private static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
    }
}
