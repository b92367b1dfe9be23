package dev.muster.runtime.api;

import static dev.muster.runtime.api.RawClient.post;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.api.ApiServerLimitsTest.Gate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class ApiShutdownTest {
    @Test
    void a_request_that_crosses_the_closing_of_its_idle_connection_is_reported_as_not_applied(@TempDir Path data)
            throws IOException {
        AtomicInteger handled = new AtomicInteger();
        try (Node node = ApiServerTest.counterNode(data)
                .entity(Gate.class, () -> new Gate(handled, CompletableFuture.completedFuture("open")))
                .api(api -> api.expose(Gate.class, Gate.Pass.class))
                .start()) {
            CompletableFuture<Void> closed;
            RawClient.Response refusal;
            String rest;
            try (RawClient idle = new RawClient(node.apiAddress())) {
                idle.send(post("Gate/a/Pass", "", "User-Agent: Java-http-client/17"))
                        .read();

                closed = CompletableFuture.runAsync(node::close);
                refusal = idle.read();
                rest = idle.send(post("Gate/a/Pass", "")).readToEnd();
            }
            closed.join();

            assertThat(refusal.summary()).startsWith("408 ").contains("\"outcome\":\"not-applied\"");
            assertThat(refusal.headers()).containsEntry("Connection", "close").containsKey("Muster-Response");
            assertThat(rest).isEmpty();
            assertThat(handled).hasValue(1);
        }
    }
}
