package dev.muster.samples.demo;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** An HTTP client for the page of one node. It sends the same requests as a browser. Thread safe. */
final class NodeClient {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(12);

    private final HttpClient http;
    private final URI page;

    NodeClient(HttpClient http, URI page) {
        this.http = http;
        this.page = page;
    }

    /** The outcome of one click request. */
    enum ClickResult {
        ACKNOWLEDGED,
        /** The request was sent but not acknowledged, so it may or may not have been counted. */
        IN_DOUBT,
        /** The connection was refused, so the request was never sent. */
        NOT_SENT
    }

    /** Increments the named counter, which is {@code visits} or {@code clicks}. */
    ClickResult click(String counter) throws InterruptedException {
        HttpRequest request = newRequest("/api/" + counter)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        try {
            HttpResponse<Void> response = http.send(request, BodyHandlers.discarding());
            return response.statusCode() == 200 ? ClickResult.ACKNOWLEDGED : ClickResult.IN_DOUBT;
        } catch (ConnectException e) {
            return ClickResult.NOT_SENT;
        } catch (IOException e) {
            return ClickResult.IN_DOUBT;
        }
    }

    /** Reads the entity counter through this node, or returns empty if the request fails. */
    Optional<Long> fetchVisits() throws InterruptedException {
        return get("/api/visits")
                .map(json -> DemoState.fromJson(json, DemoState.Total.class).total());
    }

    /** Returns the state that the node's page shows, or empty if the request fails. */
    Optional<DemoState> fetchState() throws InterruptedException {
        return get("/api/state").map(json -> DemoState.fromJson(json, DemoState.class));
    }

    /**
     * Joins the room like a browser tab. The tab is listed as present until the stream is closed.
     *
     * @throws IOException if the node does not respond
     */
    InputStream openTab(String name) throws IOException, InterruptedException {
        String query = "?colour=%234f46e5&name=" + URLEncoder.encode(name, StandardCharsets.UTF_8);
        return http.send(newRequest("/api/room" + query).build(), BodyHandlers.ofInputStream())
                .body();
    }

    /** Joins the room like a browser tab. The future completes when the session ends, and canceling it leaves. */
    Future<?> holdSession(String name, String tab) {
        URI room = page.resolve("/api/room?tab=" + tab + "&name=" + URLEncoder.encode(name, StandardCharsets.UTF_8));
        return http.sendAsync(HttpRequest.newBuilder(room).build(), BodyHandlers.discarding());
    }

    /** Adds one visit for an idempotency key. The result is the new total, or empty without an acknowledgment. */
    CompletableFuture<OptionalLong> addVisit(String key) {
        HttpRequest request = newRequest("/api/visits?key=" + key)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return http.sendAsync(request, BodyHandlers.ofString())
                .thenApply(response -> response.statusCode() == 200
                        ? OptionalLong.of(DemoState.fromJson(response.body(), DemoState.Total.class)
                                .total())
                        : OptionalLong.empty())
                .exceptionally(failure -> OptionalLong.empty());
    }

    private Optional<String> get(String path) throws InterruptedException {
        try {
            HttpResponse<String> response = http.send(newRequest(path).build(), BodyHandlers.ofString());
            return response.statusCode() == 200 ? Optional.of(response.body()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private HttpRequest.Builder newRequest(String path) {
        return HttpRequest.newBuilder(page.resolve(path)).timeout(REQUEST_TIMEOUT);
    }
}
