package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.postgresql.PgBouncer;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three nodes move money with idempotent requests, outbox messages and workflows, and a consumer projects the accounts,
 * while their PostgreSQL servers fail.
 */
@Tag("slow")
@ClusterTest(
        nodes = 3,
        entities = {Account.class, Transfer.class, Views.Sum.class},
        setup = PostgresqlFaultsIT.Setup.class)
class PostgresqlFaultsIT {
    private static final String DATABASE = "postgres";

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(16)
                    .consumer(
                            "sums",
                            Account.class,
                            (event, to) -> to.send(
                                    Views.Sum.class,
                                    event.entityId(),
                                    new Views.Sum.Add(event.event().cents())));
        }
    }

    @Nested
    class OneServer extends PostgresqlFixture {
        @Test
        void each_transfer_counts_once_while_the_server_is_killed_and_restarted(Cluster cluster) {
            requireEachTransferOnce(cluster, clients -> {
                for (int kill = 0; kill < 3; kill++) {
                    primary.kill();
                    primary.restart();
                    clients.awaitProgress();
                }
                primary.kill();
                clients.awaitFailure();
                primary.restart();
            });
        }
    }

    @Nested
    class SynchronousStandby extends PostgresqlFixture {
        private PostgresqlServer standby;

        @Override
        String startOthers() {
            standby = closeLater(primary.startStandby(true));
            return PostgresqlServer.multiHostUrl(DATABASE, primary, standby);
        }

        @Test
        void each_transfer_counts_once_while_the_standby_is_promoted(Cluster cluster) {
            requireEachTransferOnce(cluster, clients -> {
                primary.kill();
                standby.promote();
            });
        }
    }

    @Nested
    class BehindPgBouncer extends PostgresqlFixture {
        private PostgresqlServer standby;
        private PgBouncer bouncer;

        @Override
        String startOthers() {
            PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
            standby = closeLater(primary.startStandby(true));
            // Fewer server connections than the nodes hold, so that consecutive transactions use different sessions.
            bouncer = closeLater(PgBouncer.start(primary, "default_pool_size=4"));
            return bouncer.url(DATABASE);
        }

        @Test
        void each_transfer_counts_once_while_the_server_is_restarted_and_then_replaced(Cluster cluster) {
            requireEachTransferOnce(cluster, clients -> {
                primary.kill();
                clients.awaitFailure();
                primary.restart();
                clients.awaitProgress();

                primary.kill();
                standby.promote();
                bouncer.retarget(standby);
            });
        }
    }

    @Nested
    class MaintenanceBehindPgBouncer extends PostgresqlFixture {
        private PostgresqlServer standby;
        private PgBouncer bouncer;

        @Override
        String startOthers() {
            PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
            standby = closeLater(primary.startStandby(true));
            bouncer = closeLater(PgBouncer.start(primary, "default_pool_size=8"));
            return bouncer.url(DATABASE);
        }

        @Test
        void each_transfer_counts_once_during_a_dump_a_reindex_and_the_promotion_of_a_lagging_standby(Cluster cluster) {
            requireEachTransferOnce(cluster, clients -> {
                dumpWhile(cluster, clients::awaitProgress);
                primary.execute("REINDEX DATABASE " + DATABASE);
                clients.awaitProgress();

                standby.execute("SELECT pg_wal_replay_pause()");
                clients.awaitProgress();
                bouncer.retarget(standby);
                primary.kill();
                for (ClusterNode member : cluster.nodes()) {
                    cluster.await(
                            member + " has found the standby",
                            Cluster.PATIENCE,
                            () -> member.call(
                                    node -> node.readiness().faults().toString().contains("standby")));
                }
                standby.promote();
            });
        }

        /** Keeps pg_dump waiting for a table of the application, with its snapshot and its locks on the store. */
        private void dumpWhile(Cluster cluster, Runnable work) {
            primary.execute("CREATE TABLE report ()");
            try (Connection connection = DriverManager.getConnection(primary.url());
                    Statement statement = connection.createStatement()) {
                statement.execute("BEGIN; LOCK report");
                CompletableFuture<Path> dump =
                        CompletableFuture.supplyAsync(() -> primary.dump(DATABASE), task -> new Thread(task).start());
                cluster.await("pg_dump has started", Cluster.PATIENCE, () -> isWaitedFor(statement));
                work.run();
                statement.execute("ROLLBACK");
                assertThat(dump.join()).isNotEmptyFile();
            } catch (SQLException failed) {
                throw new IllegalStateException(failed);
            }
        }

        private static boolean isWaitedFor(Statement statement) {
            try (ResultSet waiter = statement.executeQuery(
                    "SELECT FROM pg_locks WHERE relation = 'report'::regclass AND NOT granted")) {
                return waiter.next();
            } catch (SQLException failed) {
                throw new IllegalStateException(failed);
            }
        }
    }

    static final class AsynchronousSetup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new Setup().prepare(name, node);
            node.settings(Map.of("muster.accepted-risks", List.of("asynchronous-replication")));
        }
    }

    @Nested
    @ClusterTest(
            nodes = 3,
            entities = {Account.class, Transfer.class, Views.Sum.class},
            setup = AsynchronousSetup.class)
    class StaleReplica extends PostgresqlFixture {
        private PostgresqlServer replica;

        @Override
        String startOthers() {
            replica = closeLater(primary.startStandby(false));
            return PostgresqlServer.multiHostUrl(DATABASE, primary, replica);
        }

        @Test
        void all_nodes_stop_when_a_replica_without_their_last_writes_is_promoted(Cluster cluster) throws IOException {
            cluster.awaitAllUp();
            try (TransferClients clients = new TransferClients(cluster)) {
                clients.awaitProgress();
                replica.stop();
                clients.awaitProgress();

                primary.kill();
                replica.restart();
                replica.promote();
                int firstIdAfterPromotion = clients.started();

                for (ClusterNode node : cluster.nodes()) {
                    node.awaitTerminated(Cluster.PATIENCE);
                    assertThat(Files.readAllLines(node.log()))
                            .as("the errors of %s", node)
                            .filteredOn(line -> line.contains("ERROR"))
                            .anySatisfy(line -> assertThat(line)
                                    .contains(
                                            "has lost writes", "outdated replica was promoted", "muster ctl restored"));
                    assertThat(Files.readString(node.log())).doesNotContain(primary.password());
                }
                assertThat(clients.acknowledged().stream().filter(id -> id >= firstIdAfterPromotion))
                        .as("transfers acknowledged by the stale replica")
                        .isEmpty();
            }
        }
    }

    private static void requireEachTransferOnce(Cluster cluster, Consumer<TransferClients> faults) {
        cluster.awaitAllUp();
        List<String> nodeIds = nodeIds(cluster);
        try (TransferClients clients = new TransferClients(cluster)) {
            clients.awaitProgress();

            faults.accept(clients);
            clients.awaitProgress();
            clients.finish();

            System.out.println("postgresql: " + clients.started() + " transfers, " + clients.failures() + " repeated");
            MoneyIT.requireRightBooks(cluster, clients.started(), clients.acknowledged());
            requireKeysRemembered(cluster, clients);
        }
        cluster.await(
                "the projection of every account equals its balance",
                Cluster.PATIENCE,
                () -> cluster.node("n1").call(PostgresqlFaultsIT::isProjectionComplete));
        cluster.awaitAllUp();
        assertThat(cluster.nodes()).noneMatch(ClusterNode::isTerminated);
        assertThat(nodeIds(cluster)).isEqualTo(nodeIds);
    }

    /** Repeats transfers from before the first fault, which must have no effect. */
    private static void requireKeysRemembered(Cluster cluster, TransferClients clients) {
        ClusterNode node = cluster.node("n2");
        Account.Balance before = node.call(TransferAudit::total);
        List<Integer> ids = IntStream.range(0, 200).boxed().toList();

        assertThat(clients.send(node, ids)).isEqualTo(ids);

        assertThat(node.<Account.Balance>call(TransferAudit::total)).isEqualTo(before);
    }

    private static boolean isProjectionComplete(Node node) {
        return IntStream.range(0, TransferAudit.ACCOUNTS).allMatch(number -> {
            Account.Balance balance = node.entity(Account.class, "a" + number).await(new Account.GetBalance());
            Views.Sum.Moves sum = node.entity(Views.Sum.class, "a" + number).await(new Views.Sum.Get());
            return sum.count() == balance.legs() && sum.cents() == balance.cents();
        });
    }

    private static List<String> nodeIds(Cluster cluster) {
        return cluster.nodes().stream()
                .map(member -> member.<String>call(node -> node.self().node().toString()))
                .toList();
    }
}
