package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("real-time")
class SchemaCommandTest {
    private static final Duration SOON = Duration.ofMinutes(1);

    @Test
    void print_shows_the_schema_with_keyspace_and_replication_without_a_server() {
        String script = run("--print", "--keyspace", "shop", "--datacenter", "dc1", "--copies", "5");

        assertThat(script)
                .contains(
                        "CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 5};")
                .contains("CREATE TABLE IF NOT EXISTS shop.event (")
                .doesNotContain("${");
    }

    @Test
    void apply_creates_usable_tables_and_is_idempotent() {
        String server = TestCassandra.server().address();

        String first = run("--apply", "--servers", server, "--keyspace", "applied", "--copies", "1");
        String second = run("--apply", "--servers", server, "--keyspace", "applied", "--copies", "1");

        assertThat(second).isEqualTo(first);
        assertThat(first)
                .contains(
                        CassandraStore.check(ConfigFactory.parseString("muster.persistence.cassandra.schema = required")
                                .withFallback(TestCassandra.keyspace("applied"))
                                .withFallback(ConfigFactory.load())));
    }

    @Test
    void a_running_node_finds_a_table_that_is_added_to_an_older_schema() {
        String server = TestCassandra.server().address();
        run("--apply", "--servers", server, "--keyspace", "extended", "--copies", "1");
        Config config = TestCassandra.keyspace("extended").withFallback(ConfigFactory.load());
        try (CqlSession session =
                DriverSessions.open(config.getConfig(DriverSettings.ROOT)).join()) {
            session.execute(SimpleStatement.newInstance("DROP TABLE extended.cluster_record")
                    .setTimeout(SOON));
        }
        ActorSystem system = ActorSystem.create("muster", config);
        Witness witness = CassandraStore.witness(system, "any");
        assertThat(witness.read()).succeedsWithin(SOON).isEqualTo(ClusterRecord.UNKEPT);

        run("--apply", "--servers", server, "--keyspace", "extended", "--copies", "1");

        assertThat(witness.read()).succeedsWithin(SOON).isEqualTo(ClusterRecord.NONE);
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void each_data_center_can_have_its_own_replication_factor() {
        assertThat(run("--print", "--copies", "west=5,east=3"))
                .contains("{'class': 'NetworkTopologyStrategy', 'east': 3, 'west': 5};");
    }

    @Test
    void copies_that_differ_from_those_of_an_existing_keyspace_are_reported_as_ignored() {
        String server = TestCassandra.server().address();
        run("--apply", "--servers", server, "--keyspace", "Existing", "--copies", "1");

        assertThat(run("--apply", "--servers", server, "--keyspace", "Existing", "--copies", "3"))
                .contains("Warning: --copies was ignored", "'datacenter1': 1");
        assertThat(run("--apply", "--servers", server, "--keyspace", "Existing"))
                .doesNotContain("Warning");
    }

    @Test
    void more_copies_than_servers_are_rejected() {
        String server = TestCassandra.server().address();

        assertThatThrownBy(() -> run("--apply", "--servers", server, "--keyspace", "too_many"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("--copies must be at most the number of servers in datacenter1, 1, was 3");
    }

    @Test
    void an_unresolvable_server_does_not_fall_back_to_localhost() {
        assertThatThrownBy(() -> run("--apply", "--servers", "typo.invalid:9042"))
                .isInstanceOf(IllegalStateException.class)
                .hasStackTraceContaining("UnknownHostException")
                .hasMessageStartingWith("No Cassandra server responds at [typo.invalid:9042]");
    }

    @Test
    void a_missing_config_file_is_an_error() {
        assertThatThrownBy(() -> run("--print", "--config", "missing.conf"))
                .isInstanceOf(ConfigException.IO.class)
                .hasMessageStartingWith("missing.conf");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--copies 0      | cannot use '--copies 0'",
                "--copies a=1,a=2 | cannot use '--copies a=1,a=2'",
                "--copies a;b=1  | cannot use '--copies a;b=1'",
                "--print --copies | cannot use '--copies'",
                "--print @pom.xml | cannot use '@pom.xml'",
                "--colour red    | cannot use '--colour red'",
                "--keyspace shop | usage: muster ctl schema",
                "--print --servers here | datastax-java-driver.basic.contact-points must be"
            })
    void invalid_arguments_are_rejected_with_the_reason(String line, String reason) {
        assertThatThrownBy(() -> run(line.split(" ", -1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(reason);
    }

    private static String run(String... arguments) {
        return SchemaCommand.run(List.of(arguments));
    }
}
