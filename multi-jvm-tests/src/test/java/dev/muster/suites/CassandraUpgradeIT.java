package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.SchemaCommand;
import dev.muster.runtime.Node;
import dev.muster.suites.WorkInFlight.Repeats;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The current code opens keyspaces that former releases created. Only the former release may create tables, so these
 * tests fail if the current code needs a schema change. Only the oldest release lacks a table, which
 * {@code ctl schema --apply} adds.
 */
@Tag("slow")
class CassandraUpgradeIT {
    private static final String KEYSPACE = "-Dmuster.persistence.cassandra.keyspace=";
    private static final String VIEWS = "-D" + Views.NAME + "=";

    /** Exists once the former release has created the keyspace of the running test. */
    private static final Path KEYSPACE_CREATED = Path.of("target", "cassandra-keyspace-created");

    /** Events per ledger. The longest one has a snapshot and later events. */
    private static final Map<String, Integer> LEDGERS = Map.of("long", 120, "short", 3, "single", 1);

    @BeforeAll
    static void prepare() throws IOException, InterruptedException, SQLException {
        OnCassandra.requireServer();
        OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
        FormerMuster.unpack(FormerMuster.OLDEST);
        FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
        FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
        FormerMuster.unpack(FormerMuster.PREVIOUS);
        Views.clear("cassandra_stopped", "cassandra_killed", "cassandra_killed_previous");
        Files.deleteIfExists(KEYSPACE_CREATED);
        // A rerun must not find the data of the failed attempt.
        try (CqlSession session = OnCassandra.connect()) {
            for (String keyspace : List.of(
                    "from_oldest",
                    "from_latest",
                    "from_schedules",
                    "work_killed",
                    "work_killed_previous",
                    "work_stopped")) {
                session.execute(SimpleStatement.newInstance("DROP KEYSPACE IF EXISTS " + keyspace)
                        .setTimeout(Cluster.PATIENCE));
            }
        }
    }

    @AfterEach
    void allowTheNextKeyspace() throws IOException {
        Files.deleteIfExists(KEYSPACE_CREATED);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            entities = Ledger.class,
            setup = Ledgers.class,
            release = FormerMuster.OLDEST,
            jvmFlags = KEYSPACE + "from_oldest")
    void reads_all_data_in_a_keyspace_of_the_oldest_release(Cluster cluster) throws IOException, InterruptedException {
        cluster.awaitAllUp();
        String server = SharedCassandraServer.findOrStart().address();
        SchemaCommand.run(List.of("--apply", "--servers", server, "--keyspace", "from_oldest"));

        requireOpensWhole(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            entities = Ledger.class,
            setup = Ledgers.class,
            release = FormerMuster.WITH_WORKFLOWS,
            jvmFlags = KEYSPACE + "from_latest")
    void reads_all_data_in_a_keyspace_of_the_release_with_workflows(Cluster cluster) throws IOException {
        requireOpensWhole(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            entities = Ledger.class,
            setup = Ledgers.class,
            release = FormerMuster.WITH_SCHEDULES,
            jvmFlags = KEYSPACE + "from_schedules")
    void reads_all_data_in_a_keyspace_of_the_release_with_schedules(Cluster cluster) throws IOException {
        requireOpensWhole(cluster);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Work.class,
            release = FormerMuster.WITH_WORKFLOWS,
            jvmFlags = {KEYSPACE + "work_killed", VIEWS + "cassandra_killed"})
    void work_in_flight_finishes_once_from_the_keyspace_of_a_killed_cluster(Cluster cluster) throws IOException {
        forbidSchemaChanges(cluster);

        UpgradeInFlightIT.requireFinishedAfterKill(cluster, Repeats.LAST_WRITE_OF_EACH_ENTITY);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Work.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {KEYSPACE + "work_stopped", VIEWS + "cassandra_stopped", DowningFlags.LATE, DowningFlags.PATIENT
            })
    void work_in_flight_finishes_once_after_a_full_stop(Cluster cluster) throws IOException {
        forbidSchemaChanges(cluster);

        UpgradeInFlightIT.requireFinishedAfterStop(cluster, Repeats.LAST_WRITE_OF_EACH_ENTITY);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Work.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {KEYSPACE + "work_killed_previous", VIEWS + "cassandra_killed_previous"})
    void work_in_flight_finishes_once_after_the_previous_release_is_killed(Cluster cluster) throws IOException {
        forbidSchemaChanges(cluster);

        UpgradeInFlightIT.requireFinishedAfterKill(cluster, Repeats.LAST_WRITE_OF_EACH_ENTITY);
    }

    private static void requireOpensWhole(Cluster cluster) throws IOException {
        forbidSchemaChanges(cluster);
        ConsumedEvents.clear();
        ClusterNode node = cluster.node("n1");
        List<String> events = new ArrayList<>();
        LEDGERS.forEach((ledger, count) -> {
            for (Ledger.Line line : lines(count)) {
                add(node, ledger, line);
                events.add(ConsumedEvents.describe(ledger, line));
            }
        });
        visit(node);

        node.stop();
        node.restart(Release.present());
        cluster.awaitAllUp();

        // No ledger has been activated yet, so the consumer depends on the former release's index alone.
        awaitConsumed(cluster, events);
        LEDGERS.forEach((ledger, count) -> assertThat(
                        node.<List<Ledger.Line>>call(member -> LedgerRequests.lines(member, ledger)))
                .isEqualTo(lines(count)));
        assertThat(visit(node))
                .as("visits, including that under the former release")
                .isEqualTo(2);
        Ledger.Line next = new Ledger.Line("current", 1);
        assertThat(add(node, "long", next)).isEqualTo(LEDGERS.get("long") + 1L);
        events.add(ConsumedEvents.describe("long", next));
        awaitConsumed(cluster, events);
    }

    private static void forbidSchemaChanges(Cluster cluster) throws IOException {
        cluster.awaitAllUp();
        Files.writeString(KEYSPACE_CREATED, "");
    }

    private static void awaitConsumed(Cluster cluster, List<String> events) {
        cluster.await(
                "the consumer has seen every event",
                Cluster.PATIENCE,
                () -> ConsumedEvents.distinct().size() >= events.size());
        assertThat(ConsumedEvents.distinct()).containsExactlyInAnyOrderElementsOf(events);
    }

    private static List<Ledger.Line> lines(int count) {
        return LongStream.rangeClosed(1, count)
                .mapToObj(number -> new Ledger.Line("former", number))
                .toList();
    }

    private static long add(ClusterNode client, String ledger, Ledger.Line line) {
        return client.call(node -> LedgerRequests.untilDone(
                        node.entity(Ledger.class, ledger), new Ledger.Add(line.sender(), line.sequence()))
                .join());
    }

    private static int visit(ClusterNode client) {
        return client.call(
                node -> LedgerRequests.untilDone(node.entity(Visits.class, "all"), new Visits.Visit("visitor"))
                        .join());
    }

    private static void useCassandra(Node.Builder node) {
        OnCassandra.choose(node);
        System.setProperty(
                "muster.persistence.cassandra.schema", Files.exists(KEYSPACE_CREATED) ? "required" : "created");
        ConfigFactory.invalidateCaches();
    }

    /** Adds the consumer only after the upgrade, because the oldest release has no consumers. */
    static final class Ledgers implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new Visits.Remembered().prepare(name, node);
            useCassandra(node);
            if (Files.exists(KEYSPACE_CREATED)) {
                node.consumer("lines", Ledger.class, event -> ConsumedEvents.append(event));
            }
        }
    }

    static final class Work implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new WorkInFlight.Setup().prepare(name, node);
            useCassandra(node);
        }
    }
}
