package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.lease.MusterDowning;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.Valid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DowningCheckTest {
    private static final String CHOSEN =
            "pekko.cluster.downing-provider-class = \"" + MusterDowning.class.getName() + "\"\n";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "strategy = down-all",
                "keep-majority.role = db",
                "static-quorum.size = 3",
                "keep-oldest.down-if-alone = off",
                "keep-referee.least = 2",
                "dry-run = on",
                "hosts-ask-for-lease = on",
                "lan.lease = 5s"
            })
    void rejects_a_join_between_nodes_with_different_downing_settings(String setting) {
        Config there = with(CHOSEN + "muster.downing." + setting);

        assertThat(check(there, with(CHOSEN))).isInstanceOf(Invalid.class);
        assertThat(check(with(CHOSEN), there)).isInstanceOf(Invalid.class);
        assertThat(check(there, there)).isEqualTo(Valid.getInstance());
    }

    @Test
    void the_provider_alias_is_compatible_with_the_current_class_name() {
        Config former = with(CHOSEN.replace(".lease.", ".internal."));

        assertThat(check(former, with(CHOSEN))).isEqualTo(Valid.getInstance());
        assertThat(check(with(CHOSEN), former)).isEqualTo(Valid.getInstance());
    }

    @Test
    void a_node_with_another_resolver_can_join_nodes_without_muster_settings() {
        Config without = ConfigFactory.parseString("pekko.cluster.downing-provider-class = \"\"");

        assertThat(check(without, with(""))).isEqualTo(Valid.getInstance());
    }

    private static ConfigValidation check(Config toCheck, Config actual) {
        return new DowningCheck().check(toCheck, actual);
    }

    private static Config with(String settings) {
        return ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.load())
                .resolve();
    }
}
