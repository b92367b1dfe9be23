package dev.muster.spring.shop;

import static dev.muster.spring.shop.RunningShop.CLIENT;
import static dev.muster.spring.shop.RunningShop.eventually;
import static dev.muster.spring.shop.RunningShop.send;
import static dev.muster.spring.shop.RunningShop.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SharedPortTest {
    @TempDir
    private Path data;

    @Test
    void the_port_of_the_application_has_no_pages_unasked_and_shows_a_node_that_is_down_as_not_live() {
        try (RunningShop shop = RunningShop.start(data, "management.endpoints.web.exposure.include=*")) {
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
    void pages_hide_nothing_of_the_application_and_at_the_end_streams_go_first_then_requests_then_the_node()
            throws Exception {
        try (RunningShop shop = RunningShop.start(
                data,
                "management.muster.pages.enabled=true",
                "server.servlet.context-path=/shop",
                "spring.lifecycle.timeout-per-shutdown-phase=1h")) {
            assertThat(send(shop.application("/shop/metrics")).body()).contains("muster_lease_seconds");
            assertThat(send(shop.application("/shop/decisions")).body()).isEqualTo("the shop's own decisions");
            assertThat(send(shop.application("/shop/console/own.txt")).body()).contains("the shop's own file");
            Node node = shop.node();
            Till till = shop.context().getBean(Till.class);
            InputStream stream = CLIENT.send(
                            shop.application("/shop/muster/sales").build(), HttpResponse.BodyHandlers.ofInputStream())
                    .body();
            assertThat(stream.read()).isNotNegative();
            CompletableFuture<HttpResponse<String>> slow =
                    CLIENT.sendAsync(shop.application("/shop/slow").build(), HttpResponse.BodyHandlers.ofString());
            till.slowHasBegun.join();

            CompletableFuture<Void> closed = CompletableFuture.runAsync(shop::close);
            try {
                stream.readAllBytes();
                assertThat(node.readiness().faults()).isEmpty();
            } finally {
                till.slowMayGoOn.complete(null);
            }

            assertThat(slow.join().body()).isEqualTo("3");
            closed.join();
            assertThat(node.system().whenTerminated().isCompleted()).isTrue();
        }
    }
}
