package dev.muster.runtime.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class ApiHandlerTest {
    private static Node node;

    public static final class Counter extends DurableEntity<Counter, Long> {
        public record Add(long by) implements Request<Counter, Long> {}

        public record Reset() implements Request<Counter, Void> {}

        public Counter() {
            super(0L);
            on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
            on(Reset.class, reset -> save(0L).thenDone());
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("api")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Counter.class, Counter::new)
                .api(api -> api.expose(Counter.class, Counter.Add.class))
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void the_body_of_the_response_is_the_reply() {
        assertThat(post("/entities/Counter/a/Add", "{\"by\": 2}")).isEqualTo("200 2");
    }

    @Test
    void a_request_that_is_not_listed_is_not_found() {
        assertThat(post("/entities/Counter/a/Reset", "{}")).startsWith("404 ").contains("not-applied");
    }

    @Test
    void invalid_input_is_refused_with_the_path_of_the_field() {
        assertThat(post("/entities/Counter/b/Add", "{\"by\": 1.5}"))
                .startsWith("400 ")
                .contains("\"field\":\"by\"");
    }

    private static String post(String path, String body) {
        Caller caller =
                Caller.of(InetAddress.getLoopbackAddress(), Map.of("Content-Type", List.of("application/json")));
        ApiResponse response = node.apiHandler()
                .orElseThrow()
                .handle(new ApiRequest("POST", path, "", caller, body.getBytes(StandardCharsets.UTF_8)))
                .toCompletableFuture()
                .join();
        return response.status() + " " + new String(response.body(), StandardCharsets.UTF_8);
    }
}
