package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SwimConfigTest {
    private static final Config REFERENCE = ConfigFactory.defaultReference();

    @Test
    void the_reference_configuration_matches_the_default_settings() {
        assertThat(SwimConfig.fromProfile(REFERENCE, "local").swim()).isEqualTo(local());
        assertThat(SwimConfig.fromProfile(REFERENCE, "lan").swim()).isEqualTo(SwimSettings.lan());
        assertThat(SwimConfig.fromProfile(REFERENCE, "wan").swim()).isEqualTo(wan());
        assertThat(SwimConfig.fromConfig(REFERENCE))
                .isEqualTo(new SwimConfig(SwimSettings.lan(), Duration.ofSeconds(15)));
    }

    @Test
    void a_single_value_overrides_the_one_of_the_chosen_profile() {
        Config config = with("muster.swim { profile = WAN, wan.probe.helpers = 5, lan.probe.helpers = 7 }");

        SwimConfig read = SwimConfig.fromConfig(config);

        SwimSettings.Probe wan = wan().probe();
        assertThat(read.swim())
                .isEqualTo(new SwimSettings(
                        new SwimSettings.Probe(wan.interval(), wan.leastTimeout(), wan.mostTimeout(), 5),
                        wan().suspicion(),
                        wan().gossip(),
                        wan().exchange()));
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "profile = moon | muster.swim.profile must be one of local, lan, wan, was moon",
                "lan.probe.interval = 5ms | muster.swim.lan.probe.interval must be between 10 ms and 60000 ms, was 5 ms",
                "lan.probe.most-timeout = 2s | muster.swim.lan.probe.most-timeout must be shorter than interval, was",
                "lan.suspicion.factor = 0 | muster.swim.lan.suspicion.factor must be between 1.0 and 20.0, was 0.0",
                "lan.suspicion.least = 1s | muster.swim.lan.suspicion.least must be between 2000 ms and 600000 ms, was 1000 ms",
                "lan.link-failed-after = 0s | muster.swim.lan.link-failed-after must be between 1 s and 10 min, was 0 ms",
                "lan.gossip.fanout = many | muster.swim.lan.gossip.fanout has type STRING",
                "lan.exchange.interval = soon | muster.swim.lan.exchange.interval"
            })
    void an_invalid_value_is_rejected_with_its_key_value_and_allowed_range(String setting, String sentence) {
        Config config = with("muster.swim { " + setting + " }");

        assertThatThrownBy(() -> SwimConfig.fromConfig(config))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(sentence);
    }

    private static Config with(String settings) {
        return ConfigFactory.parseString(settings).withFallback(REFERENCE);
    }

    /** Returns the expected settings of the {@code local} profile. */
    private static SwimSettings local() {
        return new SwimSettings(
                new SwimSettings.Probe(Duration.ofMillis(200), Duration.ofMillis(20), Duration.ofMillis(100), 3),
                new SwimSettings.Suspicion(Duration.ofSeconds(2), 6, 3),
                new SwimSettings.Gossip(Duration.ofMillis(50), 3, 3, 1400),
                new SwimSettings.Exchange(Duration.ofSeconds(15), Duration.ofSeconds(15), Duration.ofHours(24)));
    }

    /** Returns the expected settings of the {@code wan} profile. */
    private static SwimSettings wan() {
        return new SwimSettings(
                new SwimSettings.Probe(Duration.ofSeconds(3), Duration.ofMillis(300), Duration.ofSeconds(2), 3),
                new SwimSettings.Suspicion(Duration.ofSeconds(12), 6, 3),
                new SwimSettings.Gossip(Duration.ofMillis(500), 4, 3, 1400),
                new SwimSettings.Exchange(Duration.ofSeconds(60), Duration.ofSeconds(60), Duration.ofHours(24)));
    }
}
