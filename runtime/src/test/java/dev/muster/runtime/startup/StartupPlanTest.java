package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.risk.Risk;
import dev.muster.runtime.Profile;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.config.Findings;
import dev.muster.runtime.config.IneffectiveSettings;
import dev.muster.runtime.settings.NodeSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class StartupPlanTest {
    private final Findings findings = new Findings();

    @ParameterizedTest(name = "{0} = {1} => {2}")
    @CsvSource(
            delimiter = '|',
            value = {
                "persistence.sqlite.synchronous | EXTRA | must be OFF, NORMAL or FULL, was \"EXTRA\"",
                "persistence.sqlite.busy-timeout | 3ms | must be 10 ms to 60 s, was 3 ms",
                "persistence.sqlite.journal.replay-filter.mode | x | must be one of fail, warn, repair-by-discard-old, off,"
                        + " was 'x'",
                "persistence.sqlite.snapshot.class | a.B | must be a class on the class path, was 'a.B'",
                "persistence.sqlite.journal.plugin-dispatcher | x | must be the path of a dispatcher in the configuration,"
                        + " was 'x'",
                "swim.profile | fast | must be one of local, lan, wan, was fast",
                "downing.strategy | half | must be one of keep-majority, static-quorum, keep-oldest, keep-referee, down-all,"
                        + " lease-majority, was half",
                "host | node_1 | must be an address or a host name that is valid in a URI: "
                        + "dot-separated labels of letters, digits and dashes (no underscores), with the last "
                        + "label starting with a letter, was 'node_1'"
            })
    void every_setting_is_checked_before_anything_starts(String key, String value, String fault) {
        assertThatThrownBy(() -> plan("muster." + key, value))
                .isInstanceOf(StartFailure.class)
                .hasMessage("muster." + key + " " + fault);
    }

    @Test
    void cassandra_contact_points_can_be_one_system_property_or_several() {
        String key = "datastax-java-driver.basic.contact-points";
        Map<String, String> one = Map.of(key, "a:1, b:2");
        Map<String, String> several = Map.of(key + ".0", "a:1", key + ".1", "b:2");

        assertThat(List.of(one, several))
                .extracting(properties -> StartupPlan.splitContactPoints(ConfigFactory.parseMap(properties))
                        .getStringList(key))
                .containsOnly(List.of("a:1", "b:2"));
    }

    @Test
    void the_downing_strategy_is_case_insensitive() {
        assertThat(plan("muster.downing.strategy", "Keep-Majority").config().getString("muster.downing.strategy"))
                .isEqualTo("keep-majority");
    }

    @Test
    void warns_of_settings_that_have_no_effect() {
        NodeSettings settings = new NodeSettings(
                "demo",
                new NodeSettings.Network(
                        new NodeSettings.Address("0.0.0.0", 0, "", -1),
                        List.of(),
                        new NodeSettings.Discovery(
                                NodeSettings.Discovery.Method.SEEDS, "shop", 0, "a.txt", Duration.ofSeconds(2), 0),
                        Duration.ofSeconds(60),
                        null,
                        true),
                Profile.LOCAL,
                plan("muster.port", "0").settings().storage(),
                new NodeSettings.Web(
                        "127.0.0.1", 0, List.of("shop:80", "*.example.org", "a.example.org.", "::1"), false),
                new TreeSet<>(),
                new NodeSettings.Hosting(256, 20, 1, ""));

        IneffectiveSettings.checkNetwork(settings, findings);

        assertThat(riskNames()).containsExactly("muster.discovery.dns-name", "muster.discovery.file");
        assertThat(findings.warnings())
                .hasSize(2)
                .anyMatch(line -> line.startsWith("No request can match the entries [shop:80, *.example.org]"))
                .anyMatch(line -> line.startsWith("The setting muster.host is 0.0.0.0"));
    }

    @Test
    void reports_all_refusals_of_one_start_together_except_the_accepted_ones() {
        Map<String, Object> settings = Map.of(
                "muster.cluster-name", "demo",
                "muster.discovery.dns-name", "shop",
                "muster.persistence.postgresql.user", "shop",
                "pekko.cluster.seed-nodes", List.of("pekko://shop@127.0.0.1:7355"),
                "pekko.cluster.multi-data-center.self-data-center", "east",
                "muster.accepted-risks", "of-a-later-release, Pekko.Cluster.Seed-Nodes");

        assertThatThrownBy(() -> StartupPlan.create(settings, null, null, List.of()))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll(
                        "unsafe for 3 reasons",
                        "add \"muster.discovery.dns-name\" to muster.accepted-risks",
                        "add \"unused-postgresql-settings\"",
                        "once in each data center")
                .hasMessageNotContaining("seed-nodes");
    }

    @Test
    void refuses_root_keys_that_resemble_muster_settings() {
        IneffectiveSettings.checkRootKeys(Set.of("muster", "Muster", "MUSTER_PORT", "shop", "mustering"), findings);

        assertThat(riskNames()).containsExactly("MUSTER_PORT", "Muster");
    }

    @Test
    void refuses_a_system_property_that_resembles_a_setting_unless_the_node_a_tool_or_spring_boot_reads_it() {
        Set<String> properties = Set.of(
                "muster.port",
                "muster.prot",
                "muster.joinTimeout",
                "muster.seeds[0]",
                "muster.webPort",
                "muster.postgresql.url",
                "muster.greeting",
                "muster.demo.folder",
                "muster.test.forks",
                "muster.persistence.sqlite.journal.circuit-breaker.call-timeout",
                "mustering");

        IneffectiveSettings.checkSystemProperties(
                properties, Set.of("muster.join-timeout", "muster.seeds", "muster.prot"), findings);

        assertThat(riskNames()).containsExactly("muster.postgresql.url", "muster.prot", "muster.webPort");
        assertThat(findings.risks().get(2).description()).endsWith("write muster.web-port");
        assertThat(findings.warnings()).singleElement().asString().contains("muster.greeting");
    }

    @Test
    void refuses_overridden_seed_nodes_and_warns_of_an_overridden_address() {
        Config application = ConfigFactory.parseString("""
                pekko.cluster.seed-nodes = ["pekko://shop@127.0.0.1:7355"]
                pekko.remote.artery.canonical.port = 7355
                pekko.remote.artery.canonical.hostname = 127.0.0.1
                pekko.remote.artery.bind.port = ${pekko.remote.artery.canonical.port}
                pekko.cluster.min-nr-of-members = ${muster.initial-nodes}
                """);

        checkPekkoSettings(application);

        assertThat(riskNames()).containsExactly("pekko.cluster.seed-nodes");
        assertThat(findings.warnings())
                .containsExactly(
                        "The setting pekko.remote.artery.bind.port has no effect, because the node overrides it; set muster.bind-port",
                        "The setting pekko.remote.artery.canonical.port has no effect, because the "
                                + "node overrides it; set muster.port");
    }

    @Test
    void a_pekko_setting_of_the_builder_overrides_the_profile() {
        Map<String, Object> settings = Map.of(
                "muster.cluster-name",
                "demo",
                "pekko.cluster.gossip-interval",
                "5 s",
                "pekko.actor.allow-java-serialization",
                false,
                "pekko.log-dead-letters",
                3);

        Config effective = StartupPlan.create(settings, null, null, List.of()).config();

        IneffectiveSettings.checkPekkoSettings(
                ConfigFactory.parseMap(settings), ConfigFactory.empty(), effective, findings);

        assertThat(effective.getString("pekko.cluster.gossip-interval")).isEqualTo("5 s");
        assertThat(findings.warnings()).isEmpty();
    }

    @Test
    void warns_of_a_fixed_pekko_setting_that_has_no_muster_key() {
        Config application = ConfigFactory.parseString("pekko.actor.allow-java-serialization = on");

        checkPekkoSettings(application);

        assertThat(findings.risks()).isEmpty();
        assertThat(findings.warnings())
                .singleElement()
                .asString()
                .contains("pekko.actor.allow-java-serialization", "remove it");
    }

    @Test
    void accepts_optional_overrides_and_appended_lists_without_a_warning() {
        Config application = ConfigFactory.parseString("""
                shop.url = a
                shop.url = ${?SHOP_URL}
                pekko.loglevel = DEBUG
                pekko.loglevel = ${?SHOP_LOG_LEVEL}
                pekko.extensions += shop.Extension
                """);

        checkPekkoSettings(application);

        assertThat(findings.risks()).isEmpty();
        assertThat(findings.warnings()).isEmpty();
    }

    @Test
    void keeps_one_outbound_lane() {
        Config config = plan("pekko.remote.artery.advanced.outbound-lanes", "4").config();

        assertThat(config.getInt("pekko.remote.artery.advanced.outbound-lanes")).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "pekko.cluster.sharding.handoff-timeout, 10s, drops its tells",
        "pekko.cluster.multi-data-center.self-data-center, east, once in each data center",
        "pekko.coordinated-shutdown.phases.muster-leave.enabled, off, loses accepted tells"
    })
    void refuses_a_pekko_setting_that_breaks_a_guarantee_unless_it_is_accepted(
            String key, String value, String consequence) {
        Map<String, Object> accepted = Map.of("muster.cluster-name", "demo", key, value, "muster.accepted-risks", key);

        assertThatThrownBy(() -> plan(key, value)).hasMessageContainingAll(key, consequence);
        assertThat(StartupPlan.create(accepted, null, null, List.of()).config().getString(key))
                .isEqualTo(value);
    }

    private void checkPekkoSettings(Config application) {
        IneffectiveSettings.checkPekkoSettings(
                ConfigFactory.empty(), application, plan("muster.port", "7356").config(), findings);
    }

    private List<String> riskNames() {
        return findings.risks().stream().map(Risk::name).toList();
    }

    @Test
    void a_longer_leave_raises_the_hand_off_timeout() {
        Config config = plan("pekko.coordinated-shutdown.phases.muster-leave.timeout", "120s")
                .config();

        assertThat(config.getDuration("pekko.cluster.sharding.handoff-timeout")).hasSeconds(130);
    }

    private static StartupPlan plan(String key, String value) {
        return StartupPlan.create(Map.of("muster.cluster-name", "demo", key, value), null, null, List.of());
    }
}
