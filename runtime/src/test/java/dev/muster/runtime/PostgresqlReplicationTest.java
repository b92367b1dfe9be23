package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** The nodes have a role that owns their database, and no other grant. */
@Tag("slow")
@Tag("real-time")
class PostgresqlReplicationTest {
    private static final String RISK = "asynchronous-replication";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @AutoClose
    private PostgresqlServer primary;

    @AutoClose
    private PostgresqlServer standby;

    @BeforeEach
    void startPrimary() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        primary = PostgresqlServer.start();
        primary.execute("CREATE ROLE shop LOGIN PASSWORD 'secret'");
        primary.execute("CREATE DATABASE shop OWNER shop");
    }

    @Test
    void several_hosts_need_a_synchronous_standby_even_after_a_start_with_one_host() {
        shop().postgresql(oneHost()).start().close();
        PGSimpleDataSource dataSource = new PGSimpleDataSource();
        dataSource.setUrl(twoHosts());

        assertRefused(shop().postgresql(twoHosts()), "several hosts");
        assertRefused(shop().postgresql(dataSource), "several hosts");
    }

    @Test
    void an_asynchronous_standby_is_refused_until_it_is_accepted() {
        standby = primary.startStandby(false);

        assertRefused(shop().postgresql(oneHost()), "to a standby");
        shop().postgresql(oneHost())
                .settings(Map.of("muster.accepted-risks", List.of(RISK)))
                .start()
                .close();
        assertRefused(shop().postgresql(oneHost()), "to a standby");
    }

    @Test
    void a_role_that_cannot_see_standbys_is_refused() {
        primary.execute("shop", "REVOKE SELECT ON pg_stat_replication FROM PUBLIC");

        assertRefused(shop().postgresql(oneHost()), "cannot check");
    }

    @Test
    void a_standby_that_appears_beside_a_running_node_is_reported_and_blocks_no_restart() {
        try (Node node = shop().postgresql(oneHost()).start()) {
            assertThat(unsafeSetups(node)).isZero();

            standby = primary.startStandby(false);

            await().atMost(PATIENCE).until(() -> unsafeSetups(node) == 1);
            assertThat(node.readiness().faults()).isEmpty();
        }
        try (Node node = shop().postgresql(oneHost()).start()) {
            await().atMost(PATIENCE).until(() -> unsafeSetups(node) == 1);
            standby.stop();
            await().atMost(PATIENCE).until(() -> unsafeSetups(node) == 0);
        }
    }

    @Test
    void a_node_starts_with_a_synchronous_standby_and_reports_when_the_setting_is_cleared() {
        standby = primary.startStandby(true);

        try (Node node = shop().postgresql(twoHosts()).start()) {
            assertThat(unsafeSetups(node)).isZero();

            primary.execute("ALTER SYSTEM SET synchronous_standby_names = ''");
            primary.execute("SELECT pg_reload_conf()");

            await().atMost(PATIENCE).until(() -> unsafeSetups(node) == 1);
        }
    }

    private String oneHost() {
        return "jdbc:postgresql://127.0.0.1:" + primary.port() + "/shop?user=shop&password=secret";
    }

    /** The primary stands in for a standby too. */
    private String twoHosts() {
        return oneHost().replace("/shop", ",127.0.0.1:" + primary.port() + "/shop");
    }

    private static Node.Builder shop() {
        return Node.named("shop").entity(Tally.class, Tally::new);
    }

    private static void assertRefused(Node.Builder node, String evidence) {
        assertThatThrownBy(() -> node.start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("synchronous_standby_names", evidence, RISK);
    }

    private static double unsafeSetups(Node node) {
        return node.metrics().stream()
                .filter(metric -> metric.name().equals("muster_unsafe_setups"))
                .flatMap(metric -> metric.values().values().stream())
                .findFirst()
                .orElseThrow();
    }
}
