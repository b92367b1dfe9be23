package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.downing.DownAll;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.KeepReferee;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.StaticQuorum;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DowningConfigTest {
    @Test
    void the_defaults_in_reference_conf_match_those_in_the_code() {
        assertThat(settings("profile = local, hosts-ask-for-lease = on")).isEqualTo(local());
        assertThat(settings("profile = lan, hosts-ask-for-lease = on")).isEqualTo(DowningSettings.lan());
        assertThat(settings("profile = wan, hosts-ask-for-lease = on")).isEqualTo(wan());
    }

    @Test
    void the_profile_defaults_to_the_swim_profile() {
        Config local = with("muster.swim.profile = local, muster.downing.hosts-ask-for-lease = on");

        assertThat(DowningConfig.of(local).settings()).isEqualTo(local());
    }

    @Test
    void without_lease_checks_a_losing_node_stops_at_once_and_a_removal_margin_applies() {
        DowningConfig plain = DowningConfig.of(with("muster.downing.stop-within = 7s"));
        DowningConfig asking = DowningConfig.of(with("muster.downing.hosts-ask-for-lease = on"));

        assertThat(plain.settings().giveUpAfter()).isZero();
        assertThat(plain.removalMargin()).isEqualTo(Duration.ofSeconds(7));
        assertThat(asking.settings().giveUpAfter()).isPositive();
        assertThat(asking.removalMargin()).isZero();
    }

    @Test
    void lease_majority_always_uses_a_removal_margin() {
        DowningConfig config = DowningConfig.of(
                with("muster.downing { strategy = lease-majority, hosts-ask-for-lease = on, stop-within = 9s }"));

        assertThat(config.removalMargin()).isEqualTo(Duration.ofSeconds(9));
    }

    @Test
    void every_strategy_has_its_settings() {
        assertThat(settings("keep-majority.role = a").strategy()).isEqualTo(new KeepMajority("a"));
        assertThat(settings("strategy = static-quorum, static-quorum.size = 3").strategy())
                .isEqualTo(new StaticQuorum(3, ""));
        assertThat(settings("strategy = keep-oldest, keep-oldest.down-if-alone = off")
                        .strategy())
                .isEqualTo(new KeepOldest(KeepOldest.IfAlone.KEEP, ""));
        assertThat(settings("strategy = keep-referee, keep-referee { host = h, port = 1, least = 2 }")
                        .strategy())
                .isEqualTo(new KeepReferee(new ContactPoint("h", 1), 2));
        assertThat(settings("strategy = down-all").strategy()).isEqualTo(new DownAll());
        assertThat(settings("strategy = lease-majority").strategy())
                .isEqualTo(new LeaseMajority("", Duration.ofSeconds(2), Duration.ofSeconds(40)));
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "profile = moon | muster.downing.profile must be one of local, lan, wan, was moon",
                "strategy = hope | muster.downing.strategy must be one of keep-majority, static-quorum, keep-oldest,",
                "strategy = static-quorum | muster.downing.static-quorum.size must be at least 1, was 0",
                "strategy = keep-referee | muster.downing.keep-referee.host must not be blank",
                "lan.lease = 50ms | muster.downing.lan.lease must be between 100 ms and 10 min, was 50 ms",
                "lan.guard = 1ms | muster.downing.lan.guard must be between a hundredth of lease and all of it, was 1 ms",
                "lan.stable-after = -1s | muster.downing.lan.stable-after must not be negative, was -1000 ms",
                "stop-within = soon | muster.downing.stop-within"
            })
    void an_invalid_value_is_rejected_with_its_key_its_value_and_the_allowed_range(String setting, String sentence) {
        Config config = with("muster.downing { " + setting + " }");

        assertThatThrownBy(() -> DowningConfig.of(config))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(sentence);
    }

    private static DowningSettings settings(String downing) {
        return DowningConfig.of(with("muster.downing { " + downing + " }")).settings();
    }

    private static Config with(String settings) {
        return ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve();
    }

    /** Returns the expected settings of the {@code local} profile. */
    private static DowningSettings local() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofSeconds(1),
                Duration.ofSeconds(3),
                Duration.ofMillis(300),
                Duration.ofSeconds(5));
    }

    /** Returns the expected settings of the {@code wan} profile. */
    private static DowningSettings wan() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofSeconds(5),
                Duration.ofSeconds(10),
                Duration.ofSeconds(1),
                Duration.ofSeconds(60));
    }
}
