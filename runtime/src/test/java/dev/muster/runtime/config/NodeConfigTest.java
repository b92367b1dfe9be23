package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.connection.ConnectionStamps;
import dev.muster.membership.pekko.ClusterPace;
import dev.muster.runtime.Profile;
import dev.muster.runtime.Tally;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.JoinCheck;
import dev.muster.runtime.pekko.PekkoLog;
import dev.muster.runtime.settings.ClusterTimings;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.cluster.ClusterSettings;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker$;
import org.apache.pekko.cluster.Valid$;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConfigTest {
    private static final Config REFERENCE = ConfigFactory.defaultReference();

    @ParameterizedTest
    @EnumSource(Profile.class)
    void every_tuned_key_is_one_that_pekko_reads(Profile profile) {
        assertThat(NodeConfig.tunedDefaults(profile.timings()).keySet())
                .map(key ->
                        key.replaceFirst("(\\.phases\\..*)\\.timeout$", "$1")) // Any shutdown phase can have a timeout.
                .allMatch(REFERENCE::hasPathOrNull);
    }

    @Test
    void the_profile_sets_pekko_timings_and_a_file_can_override_them() {
        Config config = configOf("muster.profile = lan", "pekko.cluster.gossip-interval = 7 s");

        assertThat(config.getDuration("pekko.cluster.seed-node-timeout"))
                .isEqualTo(ClusterTimings.lan().seedTimeout());
        assertThat(config.getDuration("pekko.cluster.gossip-interval")).isEqualTo(Duration.ofSeconds(7));
    }

    @Test
    void the_wan_profile_sets_its_own_pekko_timings() {
        Config config = configOf("muster.profile = wan", "");

        assertThat(config.getDuration("pekko.cluster.failure-detector.acceptable-heartbeat-pause"))
                .isEqualTo(Duration.ofSeconds(10));
        assertThat(config.getDuration("pekko.cluster.gossip-interval"))
                .isEqualTo(Duration.ofMillis(500).multipliedBy(ClusterPace.GOSSIP_SLOWDOWN));
    }

    @Test
    void no_timing_is_slowed_once_the_application_sets_one() {
        for (String key : ClusterPace.KEYS) {
            Config config = configOf("muster.profile = lan", key + " = 1 s");

            assertThat(config.getDuration(key)).isEqualTo(Duration.ofSeconds(1));
            assertThat(config.hasPath("pekko.cluster.failure-detector." + ClusterPace.SLOWDOWN_KEY))
                    .isFalse();
        }
    }

    @Test
    void the_wan_profile_raises_only_the_default_of_the_join_timeout() {
        Config byDefault = configOf("", "", Map.of("MUSTER_PROFILE", "WAN"));
        Config explicit = configOf("muster.profile = wan", "", Map.of("MUSTER_JOIN_TIMEOUT", "60s"));

        assertThat(byDefault.getDuration("muster.join-timeout")).isEqualTo(Duration.ofMinutes(3));
        assertThat(explicit.getDuration("muster.join-timeout")).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void the_wan_profile_is_compatible_with_a_node_that_selects_the_wan_presets_separately() {
        Config whole = configOf("muster.profile = wan", "");
        Config presets = configOf("muster.profile = lan", "muster { swim.profile = wan, downing.profile = wan }");

        assertThat(whole.getConfig("muster.downing")).isEqualTo(presets.getConfig("muster.downing"));
        assertThat(whole.getConfig("muster.swim")).isEqualTo(presets.getConfig("muster.swim"));
    }

    @Test
    void configured_loggers_replace_the_filter_for_pekko_messages() {
        assertThat(configOf("", "").getStringList("pekko.loggers")).containsExactly(PekkoLog.class.getName());

        Config own = configOf("", "pekko.loggers = [shop.Log]");

        assertThat(own.getStringList("pekko.loggers")).containsExactly("shop.Log");
        assertThat(own.getBoolean("pekko.use-slf4j")).isTrue();
    }

    @Test
    void application_conf_can_use_substitutions_from_other_sources() {
        String shared = "shared { loglevel = DEBUG, loggers = [shop.Log] }\n";

        Config whole = configOf("", shared + "pekko = ${shared}");
        Config merged = configOf("", shared + "pekko = ${shared}\npekko { loglevel = ERROR }");
        Config part = configOf("", shared + "pekko.loggers = ${shared.loggers}");
        Config absent = configOf("", shared + "pekko.loggers = ${?shared.none}");

        assertThat(whole.getStringList("pekko.loggers")).containsExactly("shop.Log");
        assertThat(merged.getStringList("pekko.loggers")).containsExactly("shop.Log");
        assertThat(merged.getString("pekko.loglevel")).isEqualTo("ERROR");
        assertThat(part.getStringList("pekko.loggers")).containsExactly("shop.Log");
        assertThat(absent.getStringList("pekko.loggers")).containsExactly(PekkoLog.class.getName());
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "lan", "wan"})
    void the_profile_applies_to_both_failure_detection_and_downing(String profile) {
        Config config = configOf("muster.profile = " + profile, "");

        assertThat(config.getString("muster.swim.profile")).isEqualTo(profile);
        assertThat(config.getString("muster.downing.profile")).isEqualTo(profile);
    }

    @Test
    void the_environment_may_give_failure_detection_and_downing_another_profile() {
        Config config = configOf(
                "muster { profile = lan, accepted-risks = [MUSTER_PROFILE] }",
                "",
                Map.of("MUSTER_SWIM_PROFILE", "wan", "MUSTER_DOWNING_PROFILE", "wan", "MUSTER_PROFILE", "local"));

        assertThat(config.getString("muster.profile")).isEqualTo("lan");
        assertThat(config.getString("muster.swim.profile")).isEqualTo("wan");
        assertThat(config.getString("muster.downing.profile")).isEqualTo("wan");
    }

    @Test
    void nodes_with_different_spellings_of_one_profile_can_join_each_other() {
        Config here = configOf("muster.profile = lan", "");
        Config there = configOf("", "", Map.of("MUSTER_PROFILE", "LAN"));

        assertThat(new JoinCheck().check(there, here)).isEqualTo(Valid$.MODULE$);
    }

    @Test
    void passwords_are_not_sent_to_a_joining_node() {
        Config asked =
                ConfigFactory.parseString("muster { shards = 1, tls.password = x }, javax.net.ssl.keyStorePassword = x,"
                        + " datastax-java-driver.advanced.auth-provider.password = x");

        assertThat(JoinConfigCompatChecker$.MODULE$
                        .removeSensitiveKeys(asked, new ClusterSettings(configOf("", ""), "demo"))
                        .mkString(" "))
                .isEqualTo("muster.shards");
    }

    @Test
    void a_file_cannot_override_settings_that_muster_depends_on() {
        Config config = configOf(
                "muster.profile = local",
                "pekko.actor.allow-java-serialization = on, pekko.cluster.downing-provider-class = \"\","
                        + " pekko.actor.provider = local");

        assertThat(config.getBoolean("pekko.actor.allow-java-serialization")).isFalse();
        assertThat(config.getString("pekko.actor.provider")).isEqualTo("cluster");
        assertThat(config.getString("pekko.cluster.downing-provider-class"))
                .isEqualTo("dev.muster.membership.internal.MusterDowning");
    }

    @Test
    void a_file_cannot_widen_the_address_that_is_bound() {
        Config config = configOf(
                "muster.port = 7001",
                "pekko.remote.artery.bind.hostname = 0.0.0.0, pekko.remote.artery.bind.port = 7002");

        assertThat(config.getString("pekko.remote.artery.bind.hostname")).isEqualTo("127.0.0.1");
        assertThat(config.getInt("pekko.remote.artery.bind.port")).isEqualTo(7001);
    }

    @Test
    void weight_and_zone_are_published_in_addition_to_the_configured_roles() {
        Config config = configOf("muster { roles = [web], weight = 3, zone = eu-1a }", "pekko.cluster.roles = [other]");

        assertThat(config.getStringList("pekko.cluster.roles"))
                .contains("muster-weight-3", "muster-zone-eu-1a", "web")
                .doesNotContain("other");
    }

    @Test
    void hosted_entity_types_are_published_as_additional_roles() {
        Config config = NodeConfig.withTypes(
                configOf("muster { roles = [web], weight = 3 }", ""), List.of(EntityType.of(Tally.class, Tally::new)));

        assertThat(config.getStringList("pekko.cluster.roles"))
                .contains("muster-weight-3", "muster:hosts:Tally", "web");
    }

    @Test
    void the_message_size_limit_is_published_to_other_members() {
        assertThat(configOf("", "").getStringList("pekko.cluster.roles")).contains("muster:takes:16777216");
        assertThat(configOf("", "", Map.of("MUSTER_LARGEST_MESSAGE", "1 MiB")).getStringList("pekko.cluster.roles"))
                .contains("muster:takes:1048576");
    }

    @Test
    void the_bind_address_can_differ_from_the_advertised_address() {
        Config config = configOf(
                "muster { host = 127.0.0.2, port = 7001, bind-host = 127.0.0.3, bind-port = 7002 }",
                "pekko.remote.artery.advanced.tcp.outbound-client-hostname = 127.0.0.2");

        assertThat(config.getString("pekko.remote.artery.canonical.hostname")).isEqualTo("127.0.0.2");
        assertThat(config.getInt("pekko.remote.artery.canonical.port")).isEqualTo(7001);
        assertThat(config.getString("pekko.remote.artery.bind.hostname")).isEqualTo("127.0.0.3");
        assertThat(config.getInt("pekko.remote.artery.bind.port")).isEqualTo(7002);
        assertThat(config.getString("pekko.remote.artery.advanced.tcp.outbound-client-hostname"))
                .isEqualTo("127.0.0.2");
    }

    @Test
    void the_join_check_rejects_a_node_with_another_journal() {
        Config here = NodeConfig.withJournal(configOf("", ""), new Hello.JournalIdentity("aa", "/one"));
        Config there = NodeConfig.withJournal(configOf("", ""), new Hello.JournalIdentity("bb", "/two"));

        assertThat(new JoinCheck().check(here, here)).isEqualTo(Valid$.MODULE$);
        assertThat(new JoinCheck().check(there, here)).isInstanceOf(Invalid.class);
    }

    @Test
    void inconsistent_timings_are_rejected() {
        Duration second = Duration.ofSeconds(1);
        Duration brief = Duration.ofMillis(100);

        assertThatThrownBy(() -> new ClusterTimings(brief, second, second, second))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("acceptablePause must be longer than heartbeatInterval, was PT1S <= PT1S");
    }

    @Test
    void an_index_with_a_leading_zero_replaces_none_of_the_roles() {
        String text = "pekko.cluster.roles.01 = other";
        Config properties = ConfigFactory.parseString(text);
        Config built = configOf("", text);

        Config config = NodeConfig.withIndexedLists(built, properties).withFallback(properties);

        assertThat(config.getStringList("pekko.cluster.roles")).isEqualTo(built.getStringList("pekko.cluster.roles"));
    }

    @Test
    void a_system_property_for_a_list_that_muster_fixes_is_refused_by_name() {
        String key = "pekko.cluster.configuration-compatibility-check.sensitive-config-paths.muster.0";
        Config properties = ConfigFactory.parseString(key + " = shop");
        Config built = configOf("", key + " = shop");

        assertThatThrownBy(() -> NodeConfig.withIndexedLists(built, properties))
                .hasMessageContaining("Remove the system property " + key);
    }

    @Test
    void lists_that_system_properties_set_by_index_pass_the_validation_of_pekko() {
        String instruments = "pekko.remote.artery.advanced.instruments";
        String text = instruments + ".2 = shop.Tracing, pekko.cluster.roles.1 = other";
        Config properties = ConfigFactory.parseString(text);
        Config built = configOf("", text);

        Config config = NodeConfig.withIndexedLists(built, properties).withFallback(properties); // As Pekko does.

        config.checkValid(properties.withFallback(ConfigFactory.defaultReference()), "pekko");
        assertThat(config.getStringList(instruments)).containsExactly("shop.Tracing", ConnectionStamps.class.getName());
        assertThat(config.getStringList("pekko.cluster.roles")).isEqualTo(built.getStringList("pekko.cluster.roles"));
    }

    @Test
    void lease_frames_arrive_on_the_threads_of_the_transport_and_not_on_those_of_gossip_and_regions() {
        Config artery = configOf("", "").getConfig("pekko.remote.artery.advanced");

        assertThat(artery.getString("use-control-stream-dispatcher")).isEqualTo("muster.sharding.transport-dispatcher");
    }

    @Test
    void a_connection_in_use_repeats_its_handshake_before_artery_takes_it_for_idle() {
        Config artery = configOf("", "pekko.remote.artery.advanced.stop-idle-outbound-after = 10s")
                .getConfig("pekko.remote.artery.advanced");

        assertThat(artery.getDuration("inject-handshake-interval")).hasSeconds(8);
    }

    @Test
    void a_system_property_cannot_add_to_a_list_that_muster_sets() {
        String text = "pekko.cluster.seed-nodes.0 = somewhere";

        assertThatThrownBy(() -> NodeConfig.withIndexedLists(configOf("", text), ConfigFactory.parseString(text)))
                .hasMessageContaining("Remove the system property pekko.cluster.seed-nodes.0");
    }

    private static Config configOf(String builder, String file) {
        return configOf(builder, file, Map.of());
    }

    private static Config configOf(String builder, String file, Map<String, String> environment) {
        Config application = ConfigFactory.parseString(file);
        Config merged = SettingsReader.fromClassPath()
                .merge(ConfigFactory.parseString("muster.cluster-name = demo\n" + builder), application, environment);
        NodeSettings settings = SettingsReader.read(merged, null);
        return NodeConfig.build(settings, merged, application, ProtocolTable.of(List.of()));
    }

    @Test
    void a_time_to_live_needs_its_unit() {
        for (String rule : List.of("session/=3600", "session/=1M")) {
            assertThatThrownBy(() -> configOf("", "", Map.of("MUSTER_EXPIRING_KEYS", rule)))
                    .hasMessage("muster.expiring-keys must have entries such as [cart/=30d], had [" + rule + "]");
        }
    }
}
