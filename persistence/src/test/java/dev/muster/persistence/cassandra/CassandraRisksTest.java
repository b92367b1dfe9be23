package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.provider.CassandraProvider;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shared server is a single one on loopback, and has a periodic commit log. */
@Tag("slow")
@Tag("real-time")
class CassandraRisksTest {
    @Test
    void a_single_server_on_loopback_has_no_risk() {
        assertThat(new CassandraProvider().check(config("here")).risks()).isEmpty();
    }

    @Test
    void the_same_server_at_another_address_has_a_periodic_commit_log_and_a_single_replica() {
        assertThat(TestCassandra.findRisksBeyondLoopback(config("here")))
                .map(Risk::name)
                .containsExactly("single-replica", "periodic-commit-log");
    }

    @Test
    void all_risks_of_a_keyspace_are_found_together() {
        Config config = config("unsafe");
        try (CqlSession session = open(config)) {
            for (String cql : List.of(
                    "ALTER KEYSPACE unsafe WITH durable_writes = false",
                    "ALTER TABLE unsafe.event WITH default_time_to_live = 3600",
                    "ALTER TABLE unsafe.news WITH default_time_to_live = 3600",
                    "DROP TABLE IF EXISTS unsafe.cluster_record")) {
                session.execute(SimpleStatement.newInstance(cql).setTimeout(Duration.ofMinutes(1)));
            }
        }

        List<Risk> risks = new CassandraProvider().check(config).risks();

        assertThat(risks).map(Risk::name).containsExactly("non-durable-keyspace", "", "expiring-tables");
        assertThat(risks.get(1).description()).contains("cluster_record", "ctl schema --apply");
    }

    private static CqlSession open(Config config) {
        return DriverSessions.open(config.getConfig(DriverSettings.ROOT)).join();
    }

    private static Config config(String keyspace) {
        return TestCassandra.keyspace(keyspace).withFallback(ConfigFactory.load());
    }
}
