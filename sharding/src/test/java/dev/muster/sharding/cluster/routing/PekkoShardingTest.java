package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.Remember;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource({"0, 3, 5", "4, 4, 5", "9, 9, 9", "all, all, all"})
    void a_shard_allocation_never_has_fewer_replicas_than_by_default(String configured, String write, String read) {
        Config custom = ConfigFactory.parseMap(Map.of(
                        "coordinator-state.write-majority-plus", configured,
                        "coordinator-state.read-majority-plus", configured))
                .withFallback(QUICK);

        Config state = PekkoSharding.shardingConfig(custom, Remember.NOTHING).getConfig("coordinator-state");

        assertThat(state.getString("write-majority-plus")).isEqualTo(write);
        assertThat(state.getString("read-majority-plus")).isEqualTo(read);
    }

    @Test
    void a_longer_configured_timeout_is_kept() {
        Config patient =
                ConfigFactory.parseString("updating-state-timeout = 1m").withFallback(QUICK);

        assertThat(PekkoSharding.shardingConfig(patient, Remember.ENTITIES).getDuration(UPDATE))
                .isEqualTo(Duration.ofMinutes(1));
    }
}
