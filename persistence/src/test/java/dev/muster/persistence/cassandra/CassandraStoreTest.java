package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class CassandraStoreTest {
    private static final Config REFERENCE = ConfigFactory.load();

    @Test
    void a_keyspace_has_a_stable_and_unique_identity() {
        Config here = TestCassandra.keyspace("here").withFallback(REFERENCE);
        Config there = TestCassandra.keyspace("there").withFallback(REFERENCE);

        String identity = CassandraStore.check(here);

        assertThat(CassandraStore.check(here)).isEqualTo(identity);
        assertThat(CassandraStore.check(there)).isNotEqualTo(identity);
    }

    @Test
    void missing_tables_are_reported_with_the_command_that_creates_them() {
        Config config = ConfigFactory.parseString(
                        "muster.persistence.cassandra { schema = required, keyspace = missing }")
                .withFallback(TestCassandra.keyspace("here"))
                .withFallback(REFERENCE);

        assertThatThrownBy(() -> CassandraStore.check(config))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("./muster ctl schema --apply");
    }

    @Test
    void an_unknown_data_center_is_rejected_with_a_list_of_the_existing_ones() {
        Config config = ConfigFactory.parseString(
                        "datastax-java-driver.basic.load-balancing-policy.local-datacenter = elsewhere")
                .withFallback(TestCassandra.keyspace("here"))
                .withFallback(REFERENCE);

        assertThatThrownBy(() -> CassandraStore.check(config))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageEndingWith("must be one of Cassandra's data centers, [datacenter1], was elsewhere");
    }
}
