package dev.muster.spring.shop;

import static dev.muster.spring.shop.RunningShop.CLIENT;
import static dev.muster.spring.shop.RunningShop.eventually;
import static dev.muster.spring.shop.RunningShop.send;
import static dev.muster.spring.shop.RunningShop.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.Member;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
@Tag("real-time")
class SharedPortTest {
    private static final String TOKEN = "a-token-for-the-tests-of-the-shop";

    @TempDir
    private Path data;

    @Test
    void the_application_port_has_no_endpoints_by_default_and_reports_a_downed_node_as_not_live() {
        try (RunningShop shop = RunningShop.start(
                data, "management.endpoints.web.exposure.include=*", "spring.muster.exit-when-stopped=false")) {
            assertThat(status(shop.application("/metrics"))).isEqualTo(404);
            assertThat(status(shop.application("/console"))).isEqualTo(404);
            assertThat(status(shop.application("/actuator/health/liveness"))).isEqualTo(200);

            Cluster cluster = Cluster.get(shop.node().system().classicSystem());
            cluster.down(cluster.selfAddress());

            ApplicationAvailability availability = shop.context().getBean(ApplicationAvailability.class);
            eventually(
                    () -> availability.getLastChangeEvent(LivenessState.class).getState() == LivenessState.BROKEN);
            assertThat(status(shop.application("/actuator/health/liveness"))).isEqualTo(503);
            assertThat(status(shop.application("/actuator/health/readiness"))).isEqualTo(503);
        }
    }

    @Test
    void an_excluded_check_does_not_affect_the_readiness_probe() throws IOException {
        try (RunningShop shop = RunningShop.start(data, "spring.muster.readiness.exclude=journal-writable,stock")) {
            shop.node().readiness().require("stock", () -> Optional.of("nothing is left"));
            eventually(() -> status(shop.application("/actuator/health/readiness")) == 200);

            shop.node().readiness().require("staff", () -> Optional.of("nobody is here"));

            assertThat(status(shop.application("/actuator/health/readiness"))).isEqualTo(503);
        }
    }

    @Test
    void endpoints_shadow_no_application_paths_and_close_before_its_requests_and_node() throws IOException {
        try (RunningShop shop = withPages()) {
            assertThat(send(shop.application("/shop/metrics")).body()).contains("muster_lease_seconds");
            assertThat(send(shop.application("/shop/decisions")).body()).isEqualTo("the shop's own decisions");
            assertThat(send(shop.application("/shop/console/own.txt")).body()).contains("the shop's own file");

            endsInOrder(shop, () -> new Thread(shop::close).start());
        }
    }

    @Test
    void draining_the_node_closes_the_application_in_the_normal_shutdown_order() throws IOException {
        try (RunningShop shop = withPages()) {
            String member = shop.node().self().node().address();
            HttpRequest.Builder drain = shop.application("/shop/muster/drain?force=true&member=" + member)
                    .POST(HttpRequest.BodyPublishers.noBody());
            assertThat(status(drain)).isEqualTo(401);

            endsInOrder(
                    shop,
                    () -> assertThat(status(drain.header("Authorization", "Bearer " + TOKEN)))
                            .isEqualTo(200));
        }
    }

    @Test
    void streams_hold_no_thread_of_the_container_and_end_when_their_clients_leave() throws IOException {
        try (RunningShop shop =
                RunningShop.start(data, "management.muster.pages.enabled=true", "server.tomcat.threads.max=10")) {
            List<InputStream> streams = new ArrayList<>();
            for (int i = 0; i < 80; i++) {
                streams.add(CLIENT.sendAsync(
                                shop.application("/muster/sales").build(), HttpResponse.BodyHandlers.ofInputStream())
                        .join()
                        .body());
                assertThat(streams.get(i).readNBytes(15)).asString().isEqualTo("event: snapshot");
            }
            assertThat(send(shop.application("/metrics")).body()).contains("muster_event_stream_clients 80");

            for (InputStream stream : streams) {
                stream.close();
            }

            eventually(() -> send(shop.application("/metrics")).body().contains("muster_event_stream_clients 0"));
        }
    }

    private RunningShop withPages() throws IOException {
        return RunningShop.start(
                data,
                "management.muster.pages.enabled=true",
                "muster.web-token-file=" + Files.writeString(data.resolve("token"), TOKEN),
                "server.servlet.context-path=/shop",
                "spring.lifecycle.timeout-per-shutdown-phase=1h");
    }

    /**
     * Asserts the shutdown order: an open stream ends, an in-flight request still gets its entity's reply, and then the
     * node stops.
     */
    private static void endsInOrder(RunningShop shop, Runnable beginOfEnd) throws IOException {
        Node node = shop.node();
        Till till = shop.context().getBean(Till.class);
        InputStream stream = CLIENT.sendAsync(
                        shop.application("/shop/muster/sales").build(), HttpResponse.BodyHandlers.ofInputStream())
                .join()
                .body();
        assertThat(stream.read()).isNotNegative();
        CompletableFuture<HttpResponse<String>> slow =
                CLIENT.sendAsync(shop.application("/shop/slow").build(), HttpResponse.BodyHandlers.ofString());
        till.slowHasBegun.join();

        try {
            beginOfEnd.run();
            stream.readAllBytes();
            assertThat(node.self().status()).isEqualTo(Member.Status.UP);
        } finally {
            till.slowMayGoOn.complete(null);
        }

        assertThat(slow.join().body()).isEqualTo("3");
        eventually(() -> !shop.context().isActive());
        assertThat(node.system().whenTerminated().isCompleted()).isTrue();
    }
}
