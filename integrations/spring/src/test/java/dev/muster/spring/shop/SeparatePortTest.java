package dev.muster.spring.shop;

import static dev.muster.spring.shop.RunningShop.eventually;
import static dev.muster.spring.shop.RunningShop.send;
import static dev.muster.spring.shop.RunningShop.status;
import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.Config;
import dev.muster.micrometer.MusterTracing;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;

@Tag("real-time")
@Tag("extended")
class SeparatePortTest {
    private static final String READINESS = "/actuator/health/readiness";

    private static RunningShop shop;

    @BeforeAll
    static void start(@TempDir Path data) {
        shop = RunningShop.start(
                data,
                "management.server.port=0",
                "management.server.address=127.0.0.1",
                "management.endpoint.health.probes.add-additional-paths=true");
    }

    @AfterAll
    static void stop() {
        shop.close();
    }

    @Test
    void endpoints_are_served_on_the_management_port_and_not_the_application_port() {
        assertThat(send(shop.management("/metrics")).body()).contains("muster_lease_seconds");
        assertThat(send(shop.management("/muster/status")).body()).contains("shop");
        assertThat(send(shop.management("/console")).body()).contains("<html");
        assertThat(status(shop.management("/ready"))).isEqualTo(200);
        assertThat(status(shop.application("/metrics"))).isEqualTo(404);
        assertThat(status(shop.application("/muster/sales"))).isEqualTo(404);
    }

    @Test
    void a_request_with_an_unknown_host_name_is_rejected() throws IOException {
        URI address = shop.management("/").build().uri();
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.getOutputStream()
                    .write("GET /metrics HTTP/1.1\r\nHost: other.example\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));

            assertThat(socket.getInputStream())
                    .asString(StandardCharsets.UTF_8)
                    .startsWith("HTTP/1.1 403")
                    .contains("muster.web-names")
                    .doesNotContain("muster_lease_seconds");
        }
    }

    @Test
    void readiness_requires_both_the_application_and_the_node_to_be_ready() {
        AtomicReference<Optional<String>> fault = new AtomicReference<>(Optional.of("not yet"));
        shop.node().readiness().require("stock", fault::get);
        assertThat(status(shop.management(READINESS))).isEqualTo(503);
        assertThat(status(shop.application("/readyz"))).isEqualTo(503);
        assertThat(status(shop.management("/actuator/health/liveness"))).isEqualTo(200);

        AvailabilityChangeEvent.publish(shop.context(), ReadinessState.REFUSING_TRAFFIC);
        fault.set(Optional.empty());
        assertThat(status(shop.management(READINESS))).isEqualTo(503);

        AvailabilityChangeEvent.publish(shop.context(), ReadinessState.ACCEPTING_TRAFFIC);
        assertThat(status(shop.management(READINESS))).isEqualTo(200);
        assertThat(status(shop.application("/readyz"))).isEqualTo(200);
    }

    @Test
    void the_applications_registry_contains_the_nodes_meters() {
        send(shop.application("/carts/ada/tea"));

        MeterRegistry meters = shop.context().getBean(MeterRegistry.class);
        eventually(() -> meters.find("muster.ask").tag("type", "Cart").counter() != null);
    }

    @Test
    void an_application_without_a_tracer_is_not_traced() {
        assertThat(shop.context().getBeanNamesForType(MusterTracing.class)).isEmpty();
    }

    @Test
    void boot_opens_no_cassandra_session_just_because_the_driver_is_present() {
        assertThat(shop.context().getBeanNamesForType(CqlSession.class)).isEmpty();
    }

    @Test
    void pekko_shutdown_hooks_are_disabled() {
        Config config = shop.node().system().settings().config();

        assertThat(config.getBoolean("pekko.jvm-shutdown-hooks")).isFalse();
        assertThat(config.getBoolean("pekko.coordinated-shutdown.run-by-jvm-shutdown-hook"))
                .isFalse();
    }

    @Test
    void the_cluster_name_defaults_to_the_application_name() {
        assertThat(shop.node().settings().clusterName()).isEqualTo("shop");
    }
}
