package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.runtime.config.SettingsReader;
import dev.muster.runtime.join.ClusterJoiner;
import dev.muster.runtime.settings.NodeSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class JoiningTest {
    private static final ContactPoint SELF = new ContactPoint("127.0.0.1", 7_000);

    @Test
    void a_node_without_seeds_uses_itself_as_the_only_contact_point() {
        FormationSettings formation = formationOf("");

        assertThat(formation.source()).isEqualTo(new ContactSource.Listed(new TreeSet<>(List.of(SELF))));
        assertThat(formation.initialNodes()).isEqualTo(1);
    }

    @Test
    void initial_nodes_defaults_to_a_majority_of_the_seeds() {
        String seeds = "seeds = [\"a:1\", \"b:1\", \"c:1\", \"d:1\"]";

        assertThat(formationOf(seeds).initialNodes()).isEqualTo(3);
        assertThat(formationOf(seeds + ", initial-nodes = 4").initialNodes()).isEqualTo(4);
    }

    @Test
    void dns_discovery_uses_the_configured_port_or_else_the_port_of_this_node() {
        String dns = "discovery { method = dns, dns-name = nodes, interval = 3s }, initial-nodes = 2";

        assertThat(formationOf(dns).source()).isEqualTo(new ContactSource.Dns("nodes", 7_000));
        assertThat(formationOf(dns + ", discovery.dns-port = 8000").source())
                .isEqualTo(new ContactSource.Dns("nodes", 8_000));
        assertThat(formationOf(dns).discoveryInterval()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void file_discovery_uses_the_timings_of_the_profile() {
        FormationSettings formation =
                formationOf("discovery { method = file, file = nodes.txt }, initial-nodes = 2, profile = lan");

        assertThat(formation.source()).isEqualTo(new ContactSource.File("nodes.txt"));
        assertThat(formation.confirmWithin())
                .isEqualTo(FormationSettings.lan(formation.source(), 2).confirmWithin());
    }

    private static FormationSettings formationOf(String settings) {
        NodeSettings read = SettingsReader.read(
                SettingsReader.fromClassPath()
                        .merge(
                                ConfigFactory.parseString("muster { cluster-name = demo, " + settings + " }"),
                                ConfigFactory.empty(),
                                Map.of()),
                null);
        return ClusterJoiner.formationSettings(read, SELF);
    }
}
