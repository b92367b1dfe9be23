package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.Remember;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PekkoShardingTest {
    private static final String UPDATE = "updating-state-timeout";
    private static final Config QUICK = ConfigFactory.parseString("updating-state-timeout = 500ms")
            .withFallback(ConfigFactory.load().getConfig("pekko.cluster.sharding"));

    @Test
    void state_timeouts_are_raised_when_entities_are_remembered() {
        assertThat(PekkoSharding.shardingConfig(QUICK, Remember.NOTHING).getDuration(UPDATE))
                .isEqualTo(Duration.ofMillis(500));
        assertThat(PekkoSharding.shardingConfig(QUICK, Remember.ENTITIES).getDuration(UPDATE))
                .isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void a_longer_configured_timeout_is_kept() {
        Config patient =
                ConfigFactory.parseString("updating-state-timeout = 1m").withFallback(QUICK);

        assertThat(PekkoSharding.shardingConfig(patient, Remember.ENTITIES).getDuration(UPDATE))
                .isEqualTo(Duration.ofMinutes(1));
    }
}
