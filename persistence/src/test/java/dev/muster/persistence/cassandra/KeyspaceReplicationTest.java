package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.risk.Risk;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyspaceReplicationTest {
    private static final String REMOTE = "basic.contact-points = [\"db.invalid:9042\"]";
    private static final String LOOPBACK = "basic.contact-points = [\"127.0.0.1:9042\"]";

    @Test
    void three_replicas_on_three_servers_need_no_warning() {
        assertThat(warnings(REMOTE, Map.of("east", 3), Map.of("east", 3))).isEmpty();
    }

    @Test
    void two_replicas_survive_no_failure() {
        assertThat(warnings(REMOTE, Map.of("east", 2), Map.of("east", 3)))
                .singleElement()
                .asString()
                .contains(
                        "replication factor of 2, so requests fail as soon as one server is down",
                        "stop all Muster nodes");
    }

    @Test
    void one_replica_is_fine_only_for_a_single_server_on_this_machine() {
        assertThat(warnings(LOOPBACK, Map.of("east", 1), Map.of("east", 1))).isEmpty();
        assertThat(risks(LOOPBACK, Map.of("east", 1), Map.of("east", 1))).isEmpty();
        assertThat(risks(LOOPBACK, Map.of("east", 1), Map.of("east", 3)))
                .map(Risk::name)
                .containsExactly("single-replica");
        assertThat(risks(REMOTE, Map.of("east", 1), Map.of("east", 1)))
                .map(Risk::name)
                .containsExactly("single-replica");
    }

    @Test
    void replicas_in_other_data_centers_do_not_count_for_a_local_quorum() {
        Map<String, Integer> factors = Map.of("east", 1, "west", 3);
        String local = REMOTE + ", profiles.muster.basic.request.consistency = LOCAL_QUORUM";

        assertThat(warnings(REMOTE, factors, factors)).isEmpty();
        assertThat(warnings(local, factors, factors)).anyMatch(warning -> warning.contains("factor of 1"));
    }

    @Test
    void local_levels_need_most_replicas_at_home_to_form_a_cluster_alone() {
        String local = REMOTE + ", profiles.muster.basic.request.serial-consistency = LOCAL_SERIAL";
        Map<String, Integer> even = Map.of("east", 3, "west", 3);
        Map<String, Integer> mostAtHome = Map.of("east", 3, "west", 2);

        assertThat(warnings(local, even, even)).singleElement().asString().contains("3 of its 6 replicas in east");
        assertThat(warnings(local, mostAtHome, mostAtHome)).isEmpty();
    }

    @Test
    void replicas_without_a_server_are_reported() {
        assertThat(warnings(REMOTE, Map.of("east", 3), Map.of("east", 2)))
                .singleElement()
                .asString()
                .contains("factor of 3 in east, but the number of servers is 2");
    }

    @Test
    void the_simple_strategy_is_a_risk_if_there_are_several_data_centers() {
        assertThat(risks(REMOTE, Map.of(KeyspaceReplication.SIMPLE_STRATEGY_KEY, 3), Map.of("east", 3, "west", 3)))
                .singleElement()
                .asString()
                .contains("SimpleStrategy", "Every range must keep one of its replicas");
    }

    private static List<String> warnings(String driver, Map<String, Integer> factors, Map<String, Integer> servers) {
        return new KeyspaceReplication(new TreeMap<>(factors), true).findWarnings(settings(driver), servers);
    }

    private static List<Risk> risks(String driver, Map<String, Integer> factors, Map<String, Integer> servers) {
        return new KeyspaceReplication(new TreeMap<>(factors), true).findRisks(settings(driver), servers);
    }

    private static CassandraSettings settings(String driver) {
        return CassandraSettings.from(
                ConfigFactory.parseString(driver + ", basic.load-balancing-policy.local-datacenter = east")
                        .atKey(DriverSettings.ROOT)
                        .withFallback(ConfigFactory.defaultReference()));
    }
}
