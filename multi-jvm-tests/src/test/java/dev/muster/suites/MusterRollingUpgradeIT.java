package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import dev.muster.testkit.history.History;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a rolling upgrade from the current release to a {@link NewerMuster}, and a rollback. Each frame and each stored
 * record of the newer nodes has an optional extension that the current ones do not know.
 */
@Tag("extended")
class MusterRollingUpgradeIT {
    private static final String VIEWS = "newer_rolled";

    private final List<String> marks = new ArrayList<>();

    @BeforeAll
    static void unpack() throws IOException {
        NewerMuster.unpack();
    }

    @Test
    @ClusterTest(
            nodes = 2,
            entities = Ledger.class,
            setup = Visits.Remembered.class,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void two_nodes_are_upgraded_and_rolled_back_under_load(Cluster cluster, History history) {
        requireRollsBothWays(cluster, history);
    }

    @Nested
    @Tag("slow")
    class OnSqlite implements OnEachStore {}

    @Nested
    @Tag("slow")
    class OnPostgresql extends PostgresqlFixture implements OnEachStore {}

    interface OnEachStore {
        @BeforeAll
        static void clearViews() throws IOException, SQLException {
            Views.clear(VIEWS);
        }

        @Test
        @ClusterTest(
                nodes = 2,
                setup = WorkInFlight.Setup.class,
                jvmFlags = {"-D" + Views.NAME + "=" + VIEWS, DowningFlags.LATE, DowningFlags.PATIENT})
        default void work_in_flight_finishes_once_after_a_half_done_upgrade_is_rolled_back(Cluster cluster) {
            cluster.awaitAllUp();
            ClusterNode n1 = cluster.node("n1");
            ClusterNode n2 = cluster.node("n2");
            WorkInFlight work = new WorkInFlight(cluster, WorkInFlight.Repeats.NONE);
            work.add(n1);
            UpgradeInFlightIT.replace(cluster, n2, NewerMuster.release());
            long newerToken = UpgradeInFlightIT.acquireLock(n2);
            work.add(n2);

            UpgradeInFlightIT.replace(cluster, n2, Release.present());

            work.finish(n1);
            assertThat(UpgradeInFlightIT.acquireLock(n1)).isGreaterThan(newerToken);
        }

        @Test
        @ClusterTest(
                nodes = 3,
                entities = Ledger.class,
                setup = Visits.Remembered.class,
                jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
        default void three_nodes_are_upgraded_and_rolled_back_under_load(Cluster cluster, History history) {
            new MusterRollingUpgradeIT().requireRollsBothWays(cluster, history);
        }

        @Test
        @ClusterTest(
                nodes = 3,
                jvmFlags = {BusyWriter.DURABLE_KEYS, DowningFlags.LATE, DowningFlags.PATIENT})
        default void replicated_data_stays_exact_through_an_upgrade_under_steady_writes(Cluster cluster) {
            cluster.awaitAllUp();
            BusyWrites writes = BusyWrites.begin(cluster);
            writes.requireStoredWhileWriting();

            for (ClusterNode node : sortLowestAddressLast(cluster)) {
                writes.stopOn(node);
                UpgradeInFlightIT.replace(cluster, node, NewerMuster.release());
                writes.startOn(node);
                writes.requireStoredWhileWriting();
            }

            writes.requireExactValues();
        }
    }

    /** The lowest address writes the durable keys, so the current release does that until the last step. */
    private static List<ClusterNode> sortLowestAddressLast(Cluster cluster) {
        return cluster.nodes().stream()
                .sorted(Comparator.comparing(MusterRollingUpgradeIT::contactPointOf)
                        .reversed())
                .toList();
    }

    private static ContactPoint contactPointOf(ClusterNode node) {
        String address = node.address();
        int colon = address.lastIndexOf(':');
        return new ContactPoint(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** Upgrades each node from the current release, on which it started, to the newer one, and then rolls each back. */
    void requireRollsBothWays(Cluster cluster, History history) {
        cluster.awaitAllUp();
        cluster.nodes().forEach(node -> mark(node, "first"));
        try (Load load = Load.beginPatiently(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 100);

            for (ClusterNode node : cluster.nodes()) {
                replace(cluster, load, node, NewerMuster.release());
                node.run(member -> AlwaysOnTracer.on(member));
            }
            cluster.nodes().forEach(node -> replace(cluster, load, node, Release.present()));

            cluster.note(load.toString());
            Audit.requireAnswered(load);
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    private void replace(Cluster cluster, Load load, ClusterNode node, Release release) {
        List<ClusterNode> others = new ArrayList<>(cluster.nodes());
        others.remove(node);
        load.use(others);
        node.stop();
        node.restart(release);
        cluster.awaitAllUp();
        mark(node, release.toString());
        load.use(cluster.nodes());
        load.awaitAcknowledged(cluster, 50);
        List<String> expected = List.copyOf(marks);
        List<String> names = cluster.nodes().stream().map(ClusterNode::name).toList();
        cluster.awaitOnAll("all marks are seen: " + expected, member -> ReplicatedMarkers.has(member, expected, names));
        requireEventsOfAll(node);
    }

    private void mark(ClusterNode node, String occasion) {
        String name = node.name();
        String mark = name + " " + occasion;
        marks.add(mark);
        node.run(member -> ReplicatedMarkers.mark(member, name, mark));
        int visits = marks.size();
        assertThat(node.<Integer>call(member -> member.entity(Visits.class, "all")
                        .ask(new Visits.Visit(mark), LedgerRequests.PATIENTLY)
                        .toCompletableFuture()
                        .join()))
                .isEqualTo(visits);
    }

    /** Asserts that the event stream has at least as many events as the ledgers now have lines. */
    private static void requireEventsOfAll(ClusterNode node) {
        long lines = node.call(MusterRollingUpgradeIT::lines);
        assertThat(node.<Long>call(member -> events(member, lines), Cluster.PATIENCE.multipliedBy(3)))
                .as("events that %s reads in time", node)
                .isEqualTo(lines);
    }

    private static long events(Node node, long most) {
        return node.eventsOf(Ledger.class)
                .after(EventOffset.START)
                .take(most)
                .takeWithin(Cluster.PATIENCE.multipliedBy(2))
                .runFold(0L, (count, event) -> count + 1, node.system())
                .toCompletableFuture()
                .join();
    }

    private static long lines(Node node) {
        return Load.ledgers().stream()
                .mapToLong(ledger -> LedgerRequests.total(node, ledger, LedgerRequests.PATIENTLY))
                .sum();
    }
}
