package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.muster.runtime.StartFailure;
import dev.muster.runtime.settings.NodeSettings;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("real-time")
class PreflightChecksTest {
    @Test
    void sqlite_is_accepted_only_for_seeds_on_the_same_machine() {
        assertThatCode(() -> PreflightChecks.requireSeedsOnThisMachine(
                        networkOf("10.0.0.5", "10.0.0.5:7355", "10.0.0.5:7356", "127.0.0.1:1")))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> PreflightChecks.requireSeedsOnThisMachine(
                        networkOf("10.0.0.5", "10.0.0.5:7355", "10.0.0.6:7355")))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("the seed 10.0.0.6:7355 is on another machine");
    }

    private static NodeSettings.Network networkOf(String host, String... seeds) {
        return new NodeSettings.Network(
                new NodeSettings.Address(host, 7355, "", -1),
                List.of(seeds),
                NodeSettings.Discovery.seeds(),
                Duration.ofSeconds(60),
                null,
                true);
    }

    @ParameterizedTest(name = "{0}:{1}, {2} => {3}")
    @CsvSource({
        "192.0.2.1, 8080, Cannot assign requested address, this machine has no address 192.0.2.1; set muster.web-host",
        "192.0.2.1, 80, Address not available, this machine has no address 192.0.2.1; set muster.web-host",
        "127.0.0.1, 80, Keine Berechtigung, this process may not listen on port 80 on 127.0.0.1",
        "127.0.0.1, 8080, Something else, cannot listen on port 8080 on 127.0.0.1 (Something else)"
    })
    void explains_a_bind_failure_whatever_its_wording(String host, int port, String reason, String beginning) {
        assertThat(PreflightChecks.describeBindFailure("muster.web-port", host, port, new BindException(reason)))
                .startsWith(beginning);
    }

    @Test
    void a_port_in_use_is_not_mistaken_for_a_privileged_one() throws IOException {
        try (ServerSocket holder = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket second = new ServerSocket()) {
            BindException inUse =
                    catchThrowableOfType(BindException.class, () -> second.bind(holder.getLocalSocketAddress()));

            assertThat(PreflightChecks.describeBindFailure("muster.web-port", "127.0.0.1", 80, inUse))
                    .startsWith("port 80 on 127.0.0.1 is taken");
        }
    }
}
