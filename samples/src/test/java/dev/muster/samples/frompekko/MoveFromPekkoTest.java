package dev.muster.samples.frompekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows the steps of {@code docs/guides/from-pekko.md} on PostgreSQL, with a real node. */
@Tag("slow")
@Tag("real-time")
class MoveFromPekkoTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final Config PLAIN_PEKKO = ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
            pekko.cluster.failure-detector.implementation-class = "dev.muster.membership.swim.SwimFailureDetector"
            pekko.cluster.downing-provider-class = "dev.muster.membership.lease.MusterDowning"
            """);

    private static final String CLOSE_THE_OLD_JOURNAL = """
            ALTER TABLE event_journal ADD CONSTRAINT account_has_moved
              CHECK (persistence_id NOT LIKE 'Account|%') NOT VALID;
            """;

    @Test
    void an_account_moves_from_a_plain_pekko_cluster_to_an_entity() throws IOException, SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer server = PostgresqlServer.shared();
        JdbcDatabase database = JdbcDatabase.postgresql(server);
        String store = server.createDatabase();
        assertThatThrownBy(() -> database.executeAsReader("DELETE FROM event_journal"))
                .hasMessageContaining("permission denied");

        try (PekkoSource source = new PekkoSource(database.readerConfig())) {
            depositInPlainPekko(database, source);

            try (Node node = startNode(server, store, database)) {
                PekkoAccount.init(node.system());
                assertThat(change(node.system(), "short", 5, PATIENCE)).isEqualTo(505);
                AccountCopy copy = new AccountCopy(source, id -> node.entity(BankAccount.class, id), 100);
                Map<String, String> reasonsByRefusedId = copy.copy();
                assertThat(reasonsByRefusedId).isEmpty();
                assertThat(change(node.system(), "short", -100, PATIENCE)).isEqualTo(405);

                database.execute(CLOSE_THE_OLD_JOURNAL);
                assertThatThrownBy(() -> change(node.system(), "short", 7, Duration.ofSeconds(2)))
                        .hasCauseInstanceOf(TimeoutException.class);
            }

            try (Node node = startNode(server, store, database)) {
                AccountCopy copy = new AccountCopy(source, id -> node.entity(BankAccount.class, id), 100);
                assertThat(copy.compare()).containsOnlyKeys("short");
                assertThat(copy.copy()).isEmpty();
                assertThat(copy.compare()).isEmpty();

                assertThat(node.entity(BankAccount.class, "short").await(new BankAccount.Change(1)))
                        .isEqualTo(406);
                assertThat(node.entity(BankAccount.class, "long").await(new BankAccount.Change(1)))
                        .isEqualTo(251);
            }
        }
    }

    private static void depositInPlainPekko(JdbcDatabase database, PekkoSource source) {
        ActorSystem<?> system =
                ActorSystem.create(Behaviors.empty(), "bank", PLAIN_PEKKO.withFallback(database.ownerConfig()));
        try {
            Cluster cluster = Cluster.get(system);
            cluster.manager().tell(Join.create(cluster.selfMember().address()));
            PekkoAccount.init(system);
            change(system, "short", 500, PATIENCE);
            for (int count = 0; count < 25; count++) {
                change(system, "long", 10, PATIENCE);
            }
            await().atMost(PATIENCE).until(() -> source.firstSequenceNr("long") == 11);
        } finally {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    /** An application keeps the plugin's settings in {@code application.conf}, which all tests here would share. */
    private static Node startNode(PostgresqlServer server, String store, JdbcDatabase database) {
        Map<String, Object> pluginSettings = database.ownerConfig().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, setting -> setting.getValue().unwrapped()));
        return Node.named("bank")
                .port(0)
                .postgresql(store, server.user(), server.password())
                .settings(pluginSettings)
                .entity(
                        BankAccount.class,
                        BankAccount::new,
                        EntitySettings.defaults().withAskTimeout(PATIENCE))
                .start();
    }

    private static long change(ActorSystem<?> system, String id, long cents, Duration timeout) {
        return ClusterSharding.get(system)
                .entityRefFor(PekkoAccount.TYPE, id)
                .<PekkoAccount.Balance>ask(replyTo -> new PekkoAccount.Change(cents, replyTo), timeout)
                .toCompletableFuture()
                .join()
                .cents();
    }
}
