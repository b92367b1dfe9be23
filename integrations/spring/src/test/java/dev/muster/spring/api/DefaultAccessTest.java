package dev.muster.spring.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.spring.NodeCustomizer;
import dev.muster.spring.api.RunningApi.Stack;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Calls an API that has no hook, in an application without Spring Security. */
@Timeout(180)
@Tag("real-time")
@Tag("extended")
class DefaultAccessTest {
    @TempDir
    private Path data;

    @EnableAutoConfiguration
    @Import({Counter.class, Gate.class})
    static class Application {
        @Bean
        @ConditionalOnProperty(name = "shop.api", matchIfMissing = true)
        NodeCustomizer api() {
            return node -> node.api(
                    api -> api.expose(Counter.class, Counter.GetId.class).expose(Gate.class, Gate.Pass.class));
        }
    }

    @ParameterizedTest
    @EnumSource
    void only_direct_requests_are_served_when_spring_hides_forwarding_headers(Stack stack) {
        try (RunningApi app = start(stack, "server.forward-headers-strategy=framework")) {
            assertThat(app.send(getId(app, "a"))).isEqualTo("200 \"a\"");
            assertThat(app.send(getId(app, "a").header("X-Forwarded-For", "127.0.0.1")))
                    .startsWith("403 ");
            assertThat(app.send(getId(app, "a").header("Forwarded", "for=127.0.0.1;host=localhost")))
                    .startsWith("403 ");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_loopback_address_from_tomcats_valve_is_not_trusted(Stack stack) {
        try (RunningApi app = start(stack, "server.forward-headers-strategy=native")) {
            assertThat(app.send(getId(app, "a").header("X-Forwarded-For", "127.0.0.1")))
                    .startsWith("403 ");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void odd_ids_arrive_unchanged_unless_tomcat_refuses_them(Stack stack) {
        try (RunningApi app = start(stack)) {
            assertThat(app.send(getId(app, "a;b=c%2541"))).isEqualTo("200 \"a;b=c%41\"");
            assertThat(app.send(getId(app, "a%2Fb"))).startsWith("400 ").doesNotContain("outcome");
            assertThat(app.send(getId(app, "a%5Cb"))).startsWith("400 ").doesNotContain("outcome");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_call_that_a_shutdown_cuts_short_does_not_look_successful_or_refused(Stack stack) {
        CompletableFuture<HttpResponse<String>> response;
        try (RunningApi app = start(stack, "server.shutdown=immediate")) {
            response = app.sendAsync(
                    app.post("/entities/Gate/cut" + stack + "/Pass", "").header("Muster-Timeout-Ms", "60000"));
            RunningApi.eventually(() -> Gate.WAITING.containsKey("cut" + stack));
        }

        assertThat(response.thenApply(RunningApi::describe)
                        .exceptionally(failure -> "disconnected")
                        .join())
                .matches("(?s)disconnected|5.. .*")
                .doesNotContain("not-applied");
    }

    @Test
    @Tag("slow")
    void an_application_without_an_api_gets_springs_own_404() {
        try (RunningApi app = start(Stack.SERVLET, "shop.api=false")) {
            assertThat(app.send(getId(app, "a"))).startsWith("404 ").doesNotContain("outcome");
        }
    }

    @Test
    @Tag("slow")
    void spring_does_not_serve_an_api_that_has_its_own_port() {
        try (RunningApi app = start(Stack.SERVLET, "muster.api.port=0")) {
            assertThat(app.send(getId(app, "a"))).startsWith("404 ").doesNotContain("outcome");
        }
    }

    @Test
    @Tag("slow")
    void a_malformed_prefix_is_refused() {
        assertThatThrownBy(() -> new ApiMount("api", new StaticListableBeanFactory().getBeanProvider(Node.class)))
                .hasMessageContaining("spring.muster.api.path-prefix must be a path");
    }

    private RunningApi start(Stack stack, String... properties) {
        return RunningApi.start(
                Application.class, stack, data, RunningApi.newClient().build(), properties);
    }

    private static HttpRequest.Builder getId(RunningApi app, String rawId) {
        return app.post("/entities/Counter/" + rawId + "/GetId", "");
    }
}
