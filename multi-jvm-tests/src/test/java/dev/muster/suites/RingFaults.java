package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import dev.muster.cassandra.CassandraRing;
import dev.muster.cassandra.Nodetool;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.cassandra.SchemaCommand;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.suites.Payments.Outcome;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.formation.Formation;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Three nodes move money on three Cassandra servers with three replicas, while servers and nodes fail. At most one
 * server is out at a time, so a request may fail only while a Muster node is being replaced. Subclasses choose the
 * servers' settings.
 */
@Tag("chaos")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ClusterTest(nodes = 3, formation = Formation.TOGETHER, setup = RingFaults.Setup.class)
abstract class RingFaults {
    /** At three payments a second, this outlasts the time that Cassandra takes to mark a frozen server down. */
    private static final int LONG_PHASE = 75;

    private static final int SHORT_PHASE = 20;
    private static final int REPEAT_EVERY = 20;
    private static final Path VIEW_DATABASE = Path.of("target", "ring-views.url");
    private static final View<AccountRow> BALANCES = View.ofEvents(
            "balances",
            Account.class,
            AccountRow.class,
            (id, balance) -> Optional.of(new AccountRow(id, balance.cents(), balance.legs())));

    private final List<Outcome> unexpectedFailures = new ArrayList<>();
    private CassandraRing ring;
    private int phaseStart;

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new OnCassandra().prepare(name, node);
            node.settings(Map.of("muster.accepted-risks", List.of("periodic-commit-log")));
            PGSimpleDataSource rows = new PGSimpleDataSource();
            try {
                rows.setUrl(Files.readString(VIEW_DATABASE));
            } catch (IOException noDatabase) {
                throw new UncheckedIOException(noDatabase);
            }
            node.entity(Account.class, Account::new, EntitySettings.defaults().withGroupCommit())
                    .entity(Receipt.class, Receipt::new)
                    .viewDatabase(rows)
                    .view(BALANCES)
                    .consumer("legs", Account.class, event -> ConsumedEvents.append(event));
        }
    }

    /** Stores a text and then erases it. */
    static final class Receipt extends EventSourcedEntity<Receipt, String, Receipt.Printed> {
        record Printed(String text) {}

        record Print() implements Request<Receipt, Void> {}

        record Shred() implements Request<Receipt, Void> {}

        Receipt() {
            super("");
            on(Print.class, print -> persist(new Printed(id())).thenDone());
            on(Shred.class, shred -> forget().thenDone());
        }

        @Override
        protected String apply(String text, Printed printed) {
            return printed.text();
        }
    }

    record AccountRow(String account, long cents, long legs) {}

    abstract CassandraRing.Options options();

    @BeforeAll
    void startRing(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws IOException, InterruptedException {
        OnCassandra.requireServer();
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        Files.writeString(VIEW_DATABASE, PostgresqlServer.shared().createDatabase());
        ConsumedEvents.clear();
        ring = CassandraRing.start(folder, options());
        String servers = String.join(",", ring.addresses());
        OnCassandra.reachedAt(servers);
        Path log = folder.resolve("schema.log");
        Process schema = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SchemaCommand.class.getName(),
                        "--apply",
                        "--copies",
                        "3",
                        "--servers",
                        servers)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertThat(schema.waitFor())
                .as("the exit code of the schema command; see %s", log)
                .isZero();
    }

    @AfterAll
    void stopRing() {
        if (ring != null) {
            ring.close();
        }
    }

    @Test
    void payments_count_once_and_reach_the_consumer_while_servers_and_nodes_fail(Cluster cluster) throws Exception {
        cluster.awaitAllUp();

        List<Outcome> outcomes;
        try (Payments payments = new Payments(cluster.nodes())) {
            requireSuccess(cluster, payments, "all servers up", SHORT_PHASE);
            failServers(cluster, payments);
            maintainServers(cluster, payments);
            killNodeAndFreezeServer(cluster, payments);
            pauseNodeAndKillServer(cluster, payments);
            payments.stop();
            outcomes = payments.awaitOutcomesFrom(0);
        }

        // Server 1 stays down, so the audit reads from two servers that have both missed writes.
        audit(cluster, outcomes);
        assertThat(unexpectedFailures)
                .as("requests that failed while a quorum and their nodes were up")
                .isEmpty();
    }

    private void failServers(Cluster cluster, Payments payments) throws IOException, InterruptedException {
        ring.server(1).freeze();
        requireSuccess(cluster, payments, "server 1 frozen", LONG_PHASE);
        ring.server(1).resume();
        requireSuccess(cluster, payments, "server 1 resumed", SHORT_PHASE);

        ring.server(2).kill();
        requireSuccess(cluster, payments, "server 2 killed", SHORT_PHASE);
        ring.server(2).restart();
        requireSuccess(cluster, payments, "server 2 restarted", SHORT_PHASE);
    }

    private void maintainServers(Cluster cluster, Payments payments) throws IOException, InterruptedException {
        ring.server(2).replace();
        requireSuccess(cluster, payments, "server 2 replaced", SHORT_PHASE);
        new Nodetool(ring.server(3).pid()).repair("muster");
        requireSuccess(cluster, payments, "repaired", 0);
        ring.servers().forEach(server -> new Nodetool(server.pid()).compact("muster"));
        requireSuccess(cluster, payments, "compacted", SHORT_PHASE);
    }

    private void killNodeAndFreezeServer(Cluster cluster, Payments payments) throws IOException, InterruptedException {
        List<ClusterNode> survivors = cluster.nodes("n1", "n2");
        payments.use(survivors);
        requireSuccess(cluster, payments, "before n3 is killed", 0);

        ring.server(3).freeze();
        cluster.node("n3").kill();
        cluster.awaitUp(survivors, Cluster.PATIENCE);
        awaitFailover(cluster, payments, "n3 killed, server 3 frozen");
        requireSuccess(cluster, payments, "n3 removed, server 3 frozen", SHORT_PHASE);

        ring.server(3).resume();
        cluster.node("n3").restart();
        cluster.awaitAllUp();
        awaitFailover(cluster, payments, "n3 restarted, server 3 resumed");
    }

    private void pauseNodeAndKillServer(Cluster cluster, Payments payments) {
        ClusterNode paused = cluster.node("n2");
        List<ClusterNode> survivors = cluster.nodes("n1", "n3");
        payments.use(survivors);
        requireSuccess(cluster, payments, "before n2 is paused", 0);

        ring.server(1).kill();
        paused.pause();
        cluster.awaitUp(survivors, Cluster.PATIENCE);
        awaitFailover(cluster, payments, "n2 paused, server 1 killed");

        // Its lease has ended and its entities have new owners, but it still holds the requests that it received.
        paused.resume();
        paused.awaitTerminated(Cluster.PATIENCE);
        requireSuccess(cluster, payments, "n2 resumed, server 1 killed", SHORT_PHASE);
    }

    /** Failures are collected instead of thrown, so that the audit still runs. */
    private void requireSuccess(Cluster cluster, Payments payments, String phase, int count) {
        String receipt = "r" + payments.sent();
        cluster.await(
                "a receipt is printed and erased",
                Cluster.PATIENCE,
                () -> cluster.node("n1").call(node -> {
                    EntityRef<Receipt> entity = node.entity(Receipt.class, receipt);
                    entity.await(new Receipt.Print());
                    entity.await(new Receipt.Shred());
                    return true;
                }));
        int target = payments.sent() + count;
        cluster.await(count + " more payments are sent", Cluster.PATIENCE, () -> payments.sent() >= target);
        endPhase(cluster, payments, phase).stream()
                .filter(outcome -> !outcome.isAcknowledged())
                .forEach(unexpectedFailures::add);
    }

    /** Waits until every account responds. Payments sent until then may fail. */
    private void awaitFailover(Cluster cluster, Payments payments, String phase) {
        cluster.await(
                "every account responds",
                Cluster.PATIENCE,
                () -> !balances(cluster).isEmpty());
        endPhase(cluster, payments, phase);
    }

    private List<Outcome> endPhase(Cluster cluster, Payments payments, String phase) {
        List<Outcome> outcomes = payments.awaitOutcomesFrom(phaseStart);
        long failed =
                outcomes.stream().filter(outcome -> !outcome.isAcknowledged()).count();
        Duration slowest = outcomes.stream()
                .map(Outcome::latency)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
        String summary = "%s: %d payments from id %d, %d failed, slowest %d ms"
                .formatted(phase, outcomes.size(), phaseStart, failed, slowest.toMillis());
        cluster.note(summary);
        System.out.println("ring: " + summary);
        phaseStart += outcomes.size();
        return outcomes;
    }

    private static void audit(Cluster cluster, List<Outcome> outcomes) {
        ClusterNode auditor = cluster.node("n1");
        repeatTransfers(auditor, outcomes);
        cluster.await(
                "all outboxes are empty",
                Cluster.PATIENCE,
                () -> cluster.nodes("n1", "n3").stream()
                        .allMatch(survivor -> survivor.<Boolean>call(
                                node -> node.unanswered(Account.class).isEmpty())));
        long minEvents = outcomes.stream()
                .filter(RingFaults::mustBeStored)
                .mapToLong(outcome -> Payments.expectedEvents(outcome.id()).size())
                .sum();
        cluster.await("the consumer has seen every event of every account", Cluster.PATIENCE, () -> {
            long events = countEvents(balances(cluster));
            assertThat(events).as("events in the accounts").isGreaterThanOrEqualTo(minEvents);
            assertThat((long) ConsumedEvents.distinct().size())
                    .as("distinct events consumed")
                    .isEqualTo(events);
            return true;
        });

        Map<String, Account.Balance> balances = balances(cluster);
        long events = countEvents(balances);
        Replay stored = auditor.call(node -> replay(node, events), Cluster.PATIENCE);
        List<String> expected = new ArrayList<>();
        for (Outcome outcome : outcomes) {
            List<String> legs = Payments.expectedEvents(outcome.id());
            if (mustBeStored(outcome) || stored.events().containsAll(legs)) {
                expected.addAll(legs);
            }
        }
        assertThat(stored.events()).as("stored events").containsExactlyInAnyOrderElementsOf(expected);
        assertThat(stored.balances()).as("balances computed from the store").isEqualTo(balances);
        assertThat(byAccount(ConsumedEvents.distinct())).as("consumed events").isEqualTo(byAccount(stored.events()));
        Map<String, Account.Balance> used = new TreeMap<>(balances);
        used.values().removeIf(balance -> balance.legs() == 0);
        cluster.await(
                "the view has every balance", Cluster.PATIENCE, () -> used.equals(auditor.call(RingFaults::readView)));
        try (CqlSession session = OnCassandra.connect()) {
            SimpleStatement scan = SimpleStatement.newInstance("SELECT persistence_id, payload FROM muster.event")
                    .setConsistencyLevel(ConsistencyLevel.QUORUM)
                    .setTimeout(Cluster.PATIENCE);
            assertThat(session.execute(scan).all())
                    .as("events of erased receipts")
                    .noneMatch(row -> row.getString(0).startsWith("Receipt|") && !row.isNull(1));
        }
        System.out.println("ring: " + outcomes.size() + " payments, " + events + " events stored and consumed");
    }

    /**
     * Repeats every failed transfer and a sample of the others with their old keys. Each must then have run exactly
     * once.
     */
    private static void repeatTransfers(ClusterNode client, List<Outcome> outcomes) {
        for (Outcome outcome : outcomes) {
            if (Payments.isTransfer(outcome.id()) && (!outcome.isAcknowledged() || outcome.id() % REPEAT_EVERY == 0)) {
                assertThat(Payments.send(client, outcome.id()).failure())
                        .as("the repetition of %s", outcome)
                        .isNull();
            }
        }
    }

    private static boolean mustBeStored(Outcome outcome) {
        return outcome.isAcknowledged() || Payments.isTransfer(outcome.id());
    }

    /** Asks every account for its balance; throws if one does not respond. */
    private static Map<String, Account.Balance> balances(Cluster cluster) {
        return cluster.node("n1").call(node -> {
            Map<String, CompletionStage<Account.Balance>> replies = new HashMap<>();
            for (String account : Payments.accounts()) {
                replies.put(account, node.entity(Account.class, account).ask(new Account.GetBalance()));
            }
            Map<String, Account.Balance> balances = new TreeMap<>();
            replies.forEach((account, reply) ->
                    balances.put(account, reply.toCompletableFuture().join()));
            return balances;
        });
    }

    private static long countEvents(Map<String, Account.Balance> balances) {
        return balances.values().stream().mapToLong(Account.Balance::legs).sum();
    }

    private record Replay(List<String> events, Map<String, Account.Balance> balances) implements Serializable {}

    private static Replay replay(Node node, long count) {
        List<EntityEvent<Account.Leg>> events = node.eventsOf(Account.class)
                .after(EventOffset.START)
                .take(count)
                .takeWithin(Cluster.PATIENCE.dividedBy(2))
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .join();
        Map<String, Account.Balance> balances = new TreeMap<>();
        Payments.accounts().forEach(account -> balances.put(account, new Account.Balance(0, 0)));
        List<String> described = new ArrayList<>();
        for (EntityEvent<Account.Leg> event : events) {
            described.add(ConsumedEvents.describe(event.entityId(), event.event()));
            balances.compute(
                    event.entityId(),
                    (account, sum) ->
                            new Account.Balance(sum.cents() + event.event().cents(), sum.legs() + 1));
        }
        return new Replay(described, balances);
    }

    private static Map<String, List<String>> byAccount(List<String> events) {
        return events.stream().collect(Collectors.groupingBy(event -> event.substring(0, event.indexOf(' '))));
    }

    private static Map<String, Account.Balance> readView(Node node) {
        Map<String, Account.Balance> rows = new TreeMap<>();
        node.view(BALANCES)
                .page(100)
                .toCompletableFuture()
                .join()
                .rows()
                .forEach(row -> rows.put(
                        row.value().account(),
                        new Account.Balance(row.value().cents(), row.value().legs())));
        return rows;
    }
}
