package dev.muster.spring.api;

import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** An application with a real web server on a loopback port, and a client for it. */
record RunningApi(ConfigurableApplicationContext context, HttpClient client) implements AutoCloseable {
    enum Stack {
        SERVLET,
        REACTIVE
    }

    static HttpClient.Builder newClient() {
        return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    }

    static RunningApi start(Class<?> application, Stack stack, Path data, HttpClient client, String... properties) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(application)
                .properties("server.address=127.0.0.1", "muster.port=0", "spring.main.web-application-type=" + stack)
                .properties(properties)
                .run("--muster.data=" + data.resolve(stack.name()));
        eventually(() -> context.getBean(Node.class).readiness().faults().isEmpty());
        return new RunningApi(context, client);
    }

    static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1)).until(condition);
    }

    HttpRequest.Builder get(String path) {
        return get("local.server.port", path);
    }

    HttpRequest.Builder get(String portProperty, String path) {
        String scheme = context.getEnvironment().containsProperty("server.ssl.key-store") ? "https" : "http";
        String port = context.getEnvironment().getRequiredProperty(portProperty);
        return HttpRequest.newBuilder(URI.create(scheme + "://127.0.0.1:" + port + path));
    }

    HttpRequest.Builder post(String path, String json) {
        return get(path).header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(json));
    }

    CompletableFuture<HttpResponse<String>> sendAsync(HttpRequest.Builder request) {
        return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the status and the body. */
    String send(HttpRequest.Builder request) {
        return describe(sendAsync(request).join());
    }

    static String describe(HttpResponse<String> response) {
        return response.statusCode() + " " + response.body();
    }

    @Override
    public void close() {
        context.close();
    }
}
