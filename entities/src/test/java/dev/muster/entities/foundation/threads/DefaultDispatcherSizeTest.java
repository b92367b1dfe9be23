package dev.muster.entities.foundation.threads;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultDispatcherSizeTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            default-executor        | fork-join-executor { parallelism-min = 300, parallelism-max = 300 }         | 300
            thread-pool-executor    | thread-pool-executor.fixed-pool-size = 400                                  | 400
            thread-pool-executor    | thread-pool-executor { core-pool-size-min = 500, core-pool-size-max = 500 } | 500
            affinity-pool-executor  | affinity-pool-executor { parallelism-min = 600, parallelism-max = 600 }     | 600
            virtual-thread-executor | ''                                                                         | 16384
            """)
    void reads_the_size_of_the_selected_executor(String executor, String settings, int expected) {
        Config config = ConfigFactory.parseString("executor = " + executor + "\n" + settings)
                .atPath("pekko.actor.default-dispatcher")
                .withFallback(ConfigFactory.defaultReference());

        assertThat(DefaultDispatcherSize.maxThreads(config)).isEqualTo(expected);
    }
}
