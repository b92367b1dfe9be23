package dev.muster.spring.shop;

import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** The running shop application with its web servers, and an HTTP client for them. */
record RunningShop(ConfigurableApplicationContext context) implements AutoCloseable {
    static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static RunningShop start(Path data, String... properties) {
        RunningShop shop = new RunningShop(new SpringApplicationBuilder(Shop.class)
                .properties(properties)
                .properties("server.address=127.0.0.1")
                .run("--muster.data=" + data));
        eventually(() -> shop.node().readiness().faults().isEmpty());
        return shop;
    }

    static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(2)).until(condition);
    }

    Node node() {
        return context.getBean(Node.class);
    }

    HttpRequest.Builder application(String path) {
        return request("local.server.port", path);
    }

    HttpRequest.Builder management(String path) {
        return request("local.management.port", path);
    }

    private HttpRequest.Builder request(String port, String path) {
        return HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + context.getEnvironment().getRequiredProperty(port) + path));
    }

    static HttpResponse<String> send(HttpRequest.Builder request) {
        try {
            return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    static int status(HttpRequest.Builder request) {
        return send(request).statusCode();
    }

    @Override
    public void close() {
        context.close();
    }
}
