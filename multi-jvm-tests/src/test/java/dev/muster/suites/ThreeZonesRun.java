package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.Attachment;
import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.FaultKind;
import dev.muster.faults.Links;
import dev.muster.faults.NetworkMode;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.postgresql.ReplicatedPostgresql;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.history.History;
import dev.muster.testkit.process.StartException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Runs one cluster in three zones, with the {@code wan} profile and 30 ms of delay in each direction between zones.
 * Each zone has two nodes and one PostgreSQL server, so cutting off a zone also cuts off a part of the store. The test
 * plays the two roles that a deployment automates: the supervisor of the nodes and PostgreSQL's failover manager.
 *
 * <p>It takes more than ten minutes, so its name keeps it out of the normal build. Run it with {@code .ci/full zones}.
 */
@ClusterTest(
        nodes = 6,
        formation = Formation.TOGETHER,
        autoStart = false,
        entities = {Account.class, Transfer.class, Ledger.class, Counter.class},
        setup = ThreeZonesRun.Setup.class,
        faults = {FaultKind.PARTITION, FaultKind.DELAY},
        network = NetworkMode.NAMESPACES)
class ThreeZonesRun {
    private static final Duration ONE_WAY_DELAY = Duration.ofMillis(30);

    /** How long the failover manager takes to give up on the primary, which keeps running until then. */
    private static final Duration PRIMARY_TIMEOUT = Duration.ofSeconds(10);

    /** Enough counters to have some in every zone. */
    private static final int COUNTERS = 64;

    /** This JVM forwards all packets, so a load that saturates the machine would also throttle the network. */
    private static final Duration BATCH_PAUSE = Duration.ofSeconds(8);

    private static final int MAX_STARTS = 3;

    private Cluster cluster;
    private ReplicatedPostgresql store;
    private TransferClients transfers;
    private Load load;
    private KeyedCounters counters;

    private enum Zone {
        A("n1", "n4"),
        B("n2", "n5"),
        C("n3", "n6");

        private final String firstNode;
        private final String secondNode;

        Zone(String firstNode, String secondNode) {
            this.firstNode = firstNode;
            this.secondNode = secondNode;
        }

        static Zone of(String host) {
            return Stream.of(values())
                    .filter(zone -> zone.hosts().contains(host))
                    .findFirst()
                    .orElseThrow();
        }

        String database() {
            return "db-" + name().toLowerCase(Locale.ROOT);
        }

        List<String> hosts() {
            return List.of(firstNode, secondNode, database());
        }

        List<Zone> others() {
            return Stream.of(values()).filter(zone -> zone != this).toList();
        }

        List<String> otherHosts() {
            return others().stream().flatMap(zone -> zone.hosts().stream()).toList();
        }
    }

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node);
            node.profile(Profile.WAN).zone(Zone.of(name).name());
        }
    }

    @Test
    void loses_nothing_when_each_zone_and_then_single_links_are_cut(Cluster testCluster, History history) {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        cluster = testCluster;
        counters = new KeyedCounters(cluster, COUNTERS);
        try (ReplicatedPostgresql servers = startStore()) {
            store = servers;
            startNodes();
            try (TransferClients clients = new TransferClients(cluster, BATCH_PAUSE)) {
                transfers = clients;
                try (Load ledgerLoad = Load.begin(history, cluster.nodes())) {
                    load = ledgerLoad;
                    awaitProgress();
                    Stream.of(Zone.values()).forEach(this::loseZone);
                    loseLinkOpposite(primaryZone());
                    loseLinkOpposite(primaryZone().others().get(0));
                }
                clients.finish();
                MoneyIT.requireRightBooks(cluster, clients.started(), clients.acknowledged());
                Audit.requireValid(cluster, cluster.node("n1"), history);
                report(clients.started() + " transfers, " + clients.failures() + " repeated; " + load.acknowledged()
                        + " additions acknowledged");
            }
        }
    }

    private ReplicatedPostgresql startStore() {
        List<ReplicatedPostgresql.Host> hosts = Stream.of(Zone.values())
                .map(zone -> {
                    Attachment attachment = cluster.network().attach(zone.database());
                    return new ReplicatedPostgresql.Host(attachment.host(), attachment.commandPrefix());
                })
                .toList();
        return ReplicatedPostgresql.start(hosts, 2);
    }

    private void startNodes() {
        Stream.of(Zone.values()).flatMap(zone -> zone.hosts().stream()).forEach(cluster.network()::attach);
        Delay delay = Delay.between(ONE_WAY_DELAY.toNanos(), ONE_WAY_DELAY.toNanos());
        for (Zone zone : Zone.values()) {
            cluster.network().begin(new Effect.Delayed(delay, new Links(zone.hosts(), zone.otherHosts())));
        }
        cluster.usePostgresql(store.url());
        cluster.startInitialNodes();
        cluster.awaitAllUp();
        counters.increment(cluster.node("n1"));
        reportWriteLatency();
    }

    private void loseZone(Zone zone) {
        List<ClusterNode> lost = nodesIn(zone);
        List<ClusterNode> survivors = nodesExcept(lost);
        boolean hasPrimary = zone == primaryZone();
        String contents =
                (zone == coordinatorZone() ? "the coordinator and " : "") + (hasPrimary ? "the primary" : "a standby");

        long cutNanos = System.nanoTime();
        FaultInForce cut = cluster.network().begin(new Effect.Partition(zone.hosts(), zone.otherHosts()));
        if (hasPrimary) {
            failOver(cut, cutNanos);
        }
        counters.increment(survivors.get(0));
        reportSince(cutNanos, "zone " + zone + " with " + contents + " is cut off; all counters accept writes");

        requireProgressOf(survivors);
        if (hasPrimary) {
            // This outage lasts until the lost nodes give up. The others end earlier, while the nodes still run.
            lost.forEach(node -> node.awaitTerminated(Cluster.PATIENCE));
        }
        cut.heal();
        awaitTermination(lost, cutNanos);
        restart(lost);
    }

    /**
     * Cuts the link between the other two zones. Muster may keep either end, so the primary must be in the zone that
     * both still reach. The failover manager moves it there if necessary.
     */
    private void loseLinkOpposite(Zone bridge) {
        Zone left = bridge.others().get(0);
        Zone right = bridge.others().get(1);
        ClusterNode observer = nodesIn(bridge).get(0);

        long cutNanos = System.nanoTime();
        FaultInForce cut = cluster.network().begin(new Effect.Partition(left.hosts(), right.hosts()));
        if (primaryZone() != bridge) {
            failOver(cut, cutNanos);
            assertThat(primaryZone()).isEqualTo(bridge);
        }
        observer.awaitView(
                "one end of the link is removed",
                Cluster.PATIENCE,
                view -> view.isExactly(nodesExcept(nodesIn(left))) || view.isExactly(nodesExcept(nodesIn(right))));
        boolean isLeftLost = observer.view().orElseThrow().isExactly(nodesExcept(nodesIn(left)));
        counters.increment(nodesIn(isLeftLost ? right : left).get(0));
        reportSince(cutNanos, "the link " + left + "-" + right + " is cut; all counters accept writes");

        List<ClusterNode> lost = nodesIn(isLeftLost ? left : right);
        requireProgressOf(nodesExcept(lost));
        awaitTermination(lost, cutNanos);
        cut.heal();
        restart(lost);
    }

    private void failOver(FaultInForce cut, long cutNanos) {
        cluster.during("the primary is cut off", PRIMARY_TIMEOUT, cut::isInForce);
        store.failOver();
        reportSince(cutNanos, "promoted the standby in zone " + primaryZone());
    }

    private void requireProgressOf(List<ClusterNode> survivors) {
        cluster.awaitUp(survivors, Cluster.PATIENCE);
        load.use(survivors);
        awaitProgress();
        assertThat(survivors).noneMatch(ClusterNode::isTerminated);
    }

    private void awaitTermination(List<ClusterNode> lost, long cutNanos) {
        lost.forEach(node -> node.awaitTerminated(Cluster.PATIENCE));
        reportSince(cutNanos, "the nodes of zone " + Zone.of(lost.get(0).name()) + " are stopped");
    }

    /** The kit's JVMs outlive their nodes, so they are killed here. With {@code startOrExit} they would have exited. */
    private void restart(List<ClusterNode> lost) {
        lost.forEach(ClusterNode::kill);
        lost.forEach(transfers::awaitClientEnd);
        lost.stream()
                .map(node -> CompletableFuture.runAsync(() -> startUntilUp(node), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        store.restoreStandbys();
        cluster.awaitAllUp();
        lost.forEach(transfers::startClient);
        load.use(cluster.nodes());
        counters.increment(lost.get(0));
        awaitProgress();
    }

    /** Like a supervisor, starts the node again if its start fails. */
    private void startUntilUp(ClusterNode node) {
        for (int attempt = 1; !node.isAlive(); attempt++) {
            try {
                node.restart();
            } catch (StartException failure) {
                if (attempt == MAX_STARTS) {
                    throw failure;
                }
                report(failure.getMessage());
            }
        }
    }

    private void awaitProgress() {
        transfers.awaitProgress();
        load.awaitAcknowledged(cluster, 50);
    }

    /** Also proves that the delay is in effect, because a commit must reach another zone. */
    private void reportWriteLatency() {
        List<Long> millis = cluster.node("n1")
                .call(node -> IntStream.range(0, 60)
                        .mapToObj(write -> {
                            long beginNanos = System.nanoTime();
                            node.entity(Counter.class, "timed" + write % 20).await(new Counter.Add(1));
                            return Duration.ofNanos(System.nanoTime() - beginNanos)
                                    .toMillis();
                        })
                        .toList()
                        .subList(20, 60) // The first writes activate the entities.
                        .stream()
                        .sorted()
                        .toList());
        report("a write takes " + millis.get(0) + " ms at least, median " + millis.get(millis.size() / 2) + " ms");
        assertThat(millis.get(0)).isGreaterThanOrEqualTo(2 * ONE_WAY_DELAY.toMillis());
    }

    private Zone primaryZone() {
        return Zone.values()[store.primaryIndex()];
    }

    private Zone coordinatorZone() {
        return Zone.of(OldestMember.of(cluster).name());
    }

    private List<ClusterNode> nodesIn(Zone zone) {
        return cluster.nodes(zone.firstNode, zone.secondNode);
    }

    private List<ClusterNode> nodesExcept(List<ClusterNode> excluded) {
        return cluster.nodes().stream().filter(node -> !excluded.contains(node)).toList();
    }

    private void reportSince(long beginNanos, String event) {
        report(event + " after "
                + Duration.ofNanos(System.nanoTime() - beginNanos).toMillis() / 1000.0 + " s");
    }

    private void report(String line) {
        cluster.note(line);
        System.out.println("zones: " + line);
    }
}
