package dev.muster.membership.exit;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("real-time")
class PortProberTest {
    private static final int LIMIT_MILLIS = 2_000;

    @Test
    void a_port_is_open_while_a_socket_listens_and_refused_after_it_closes() throws IOException {
        NodeId node;
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            node = new NodeId("127.0.0.1", listener.getLocalPort(), 1);

            assertThat(PortProber.probe(node, LIMIT_MILLIS)).isEqualTo(PortStatus.OPEN);
        }

        assertThat(PortProber.probe(node, LIMIT_MILLIS)).isEqualTo(PortStatus.REFUSED);
    }

    @Test
    void an_unknown_host_is_inconclusive() {
        assertThat(PortProber.probe(new NodeId("no-such-host.invalid", 1, 1), LIMIT_MILLIS))
                .isEqualTo(PortStatus.INCONCLUSIVE);
    }

    @ParameterizedTest
    @CsvSource({"auto, false", "AUTO, false", "on, true", "off, false"})
    void a_refusal_is_proof_only_if_the_operator_promises_direct_connections(String value, boolean isDirect) {
        assertThat(DirectConnections.areDirect(ConfigFactory.parseMap(Map.of(DirectConnections.SETTING, value))))
                .isEqualTo(isDirect);
    }
}
