package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CassandraSettingsTest {
    private static final Config USABLE = ConfigFactory.parseString("""
                    datastax-java-driver.basic.contact-points = ["127.0.0.1:9042"]
                    datastax-java-driver.basic.load-balancing-policy.local-datacenter = datacenter1
                    """).withFallback(ConfigFactory.defaultReference());

    @Test
    void the_defaults_match_the_documentation() {
        assertThat(CassandraSettings.from(USABLE))
                .isEqualTo(new CassandraSettings(
                        "muster", CassandraSettings.Schema.REQUIRED, USABLE.getConfig("datastax-java-driver")));
    }

    @Test
    void the_reads_profile_has_a_longer_timeout_and_inherits_all_other_settings() {
        Config local = ConfigFactory.parseString(
                "datastax-java-driver.profiles.muster.basic.request.consistency = LOCAL_QUORUM");

        Config reads = DriverSettings.effectiveConfig(local.withFallback(USABLE).getConfig(DriverSettings.ROOT))
                .getConfig("profiles.muster-reads.basic.request");

        assertThat(reads.getDuration("timeout")).isGreaterThan(Duration.ofSeconds(5));
        assertThat(reads.getString("consistency")).isEqualTo("LOCAL_QUORUM");
        assertThat(reads.getString("serial-consistency")).isEqualTo("SERIAL");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "muster.persistence.cassandra.keyspace = 1st | muster.persistence.cassandra.keyspace must be 1 to 48 letters,"
                        + " digits and underscores, a letter first, was \"1st\"",
                "muster.persistence.cassandra.schema = maybe | muster.persistence.cassandra.schema must be required or created,"
                        + " was \"maybe\"",
                "muster.persistence.cassandra.schema = created, datastax-java-driver.basic.contact-points = [\"10.0.0.5:9042\"] |"
                        + " muster.persistence.cassandra.schema must be required unless all of"
                        + " datastax-java-driver.basic.contact-points are loopback addresses, because tables that a node creates"
                        + " have only one replica, was created",
                "datastax-java-driver.basic.contact-points = [] | datastax-java-driver.basic.contact-points must name at least"
                        + " one server as \"host:port\", was empty",
                "datastax-java-driver.basic.contact-points = [here] | datastax-java-driver.basic.contact-points must be"
                        + " \"host:port\" each, was \"here\"",
                "datastax-java-driver.profiles.muster.basic.request.consistency = ONE |"
                        + " datastax-java-driver.profiles.muster.basic.request.consistency must be one of [ALL, EACH_QUORUM,"
                        + " LOCAL_QUORUM, QUORUM], as anything less would lose acknowledged writes, was \"ONE\"",
                "datastax-java-driver.profiles.muster.basic.request.serial-consistency = QUORUM |"
                        + " datastax-java-driver.profiles.muster.basic.request.serial-consistency must be one of [LOCAL_SERIAL,"
                        + " SERIAL], as anything less would lose acknowledged writes, was \"QUORUM\"",
                "datastax-java-driver.profiles.muster.basic.request.timeout = 4s |"
                        + " datastax-java-driver.profiles.muster.basic.request.timeout must be 100 ms to 3500 ms, was 4000 ms",
                "datastax-java-driver.profiles.muster-reads.basic.request.timeout = 2m |"
                        + " datastax-java-driver.profiles.muster-reads.basic.request.timeout must be 100 ms to 60000 ms, was"
                        + " 120000 ms",
                "datastax-java-driver.profiles.muster-reads.basic.request.consistency = ONE |"
                        + " datastax-java-driver.profiles.muster-reads.basic.request.consistency must be one of [ALL,"
                        + " EACH_QUORUM, LOCAL_QUORUM, QUORUM], as anything less would lose acknowledged writes, was \"ONE\""
            })
    void a_value_out_of_range_is_rejected_with_key_range_and_value(String line, String sentence) {
        Config config = ConfigFactory.parseString(line).withFallback(USABLE);

        assertThatThrownBy(() -> CassandraSettings.from(config))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(sentence);
    }
}
