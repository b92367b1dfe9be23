package dev.muster.spring.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.spring.Entities;
import dev.muster.spring.NodeCustomizer;
import dev.muster.spring.api.RunningApi.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

@Tag("slow")
@Timeout(180)
@Tag("real-time")
class CallOnlyTest {
    @EnableAutoConfiguration
    static class Gateway {
        final Entities<Counter> counters;

        Gateway(Entities<Counter> counters) {
            this.counters = counters;
        }

        @Bean
        static NodeCustomizer callsCounters() {
            return node ->
                    node.calls(Counter.class, Counter::new).api(api -> api.expose(Counter.class, Counter.Add.class));
        }
    }

    @Test
    void an_application_without_a_store_calls_the_entities_of_another_member(@TempDir Path data) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        try (Node host = Node.named("shop")
                        .settings(Map.of("muster.shards", 8))
                        .host("127.0.0.1")
                        .port(port)
                        .seeds("127.0.0.1:" + port)
                        .data(data.resolve("host"))
                        .entity(Counter.class, Counter::new)
                        .start();
                RunningApi gateway = RunningApi.start(
                        Gateway.class,
                        Stack.SERVLET,
                        data,
                        RunningApi.newClient().build(),
                        "muster.host=127.0.0.1",
                        "muster.seeds=127.0.0.1:" + port)) {
            Entities<Counter> counters = gateway.context().getBean(Gateway.class).counters;

            assertThat(gateway.send(gateway.post("/entities/Counter/a/Add", "{\"by\": 2}")
                            .header("Muster-Timeout-Ms", "60000")))
                    .isEqualTo("200 2");
            assertThat(counters.get("a").await(new Counter.Add(1))).isEqualTo(3);

            assertThat(host.entity(Counter.class, "a").await(new Counter.Get())).isEqualTo(3);
            assertThat(data.resolve(Stack.SERVLET.name())).doesNotExist();
        }
    }
}
