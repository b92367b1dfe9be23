package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.web.WebServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests who may use the demo's controls, on a cluster without nodes. The browser tests check their effects. */
@Tag("extended")
class ControlServerTest {
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private WebServer server;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        DemoCluster cluster = new DemoCluster(folder, DemoNetwork.plainLoopback("it has no wires"), DemoStore.FILE);
        server = ControlServer.start(
                new DemoControls(cluster, new PrintStream(printed, true, StandardCharsets.UTF_8)),
                new SimulatedVisitors(cluster));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void the_demos_own_page_acts_over_loopback() throws Exception {
        HttpResponse<String> response = post("heal", server.address().toString());

        assertThat(server.address().getHost()).isEqualTo("127.0.0.1");
        assertThat(response.statusCode()).isEqualTo(204);
        assertThat(printed.toString(StandardCharsets.UTF_8)).contains("healed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://other.example", "http://127.0.0.1:1", "http://localhost", "null"})
    void a_page_from_another_origin_is_refused(String origin) throws Exception {
        assertThat(post("heal", origin).statusCode()).isEqualTo(403);
        assertThat(printed.size()).isZero();
    }

    @Test
    void only_the_demos_own_nodes_can_be_named() throws Exception {
        HttpResponse<String> response = post("kill/n9", server.address().toString());

        assertThat(response.statusCode()).isEqualTo(409);
        assertThat(response.body()).contains("The demo has no node of that name");
    }

    @Test
    void cutting_a_node_off_reports_why_partitions_are_unavailable() throws Exception {
        assertThat(post("cut/n1", server.address().toString()).body())
                .contains("Partitions are unavailable on this machine: it has no wires");
    }

    private HttpResponse<String> post(String control, String origin) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(server.address().resolve("/control/" + control))
                .header("Origin", origin)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
}
