package dev.muster.samples.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Proxies a node as nginx does by default: under another name and a prefix, with the node address as the Host header.
 */
final class ReverseProxy implements AutoCloseable {
    private static final String PREFIX = "/ops/node-1";

    enum Mode {
        PASSING,
        /** Buffers each response until it is complete. */
        BUFFERING,
        /** Closes open responses, and responds to new requests with 503. */
        UNAVAILABLE
    }

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final HttpServer server;
    private volatile URI node;
    private volatile Mode mode = Mode.PASSING;

    ReverseProxy(URI node) throws IOException {
        this.node = node;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext(PREFIX, this::forward);
        server.start();
    }

    /** A browser resolves every subdomain of localhost to this machine. */
    URI address(String path) {
        return URI.create("http://ops.localhost:" + server.getAddress().getPort() + PREFIX + path);
    }

    void be(Mode next) {
        mode = next;
    }

    void leadTo(URI other) {
        node = other;
    }

    /** The path and query of each request, without the prefix. */
    List<String> asked() {
        return List.copyOf(asked);
    }

    private void forward(HttpExchange exchange) throws IOException {
        try (exchange) {
            String target = exchange.getRequestURI().toString().substring(PREFIX.length());
            asked.add(target);
            if (mode == Mode.UNAVAILABLE) {
                exchange.sendResponseHeaders(503, -1);
                return;
            }
            HttpRequest.Builder request = HttpRequest.newBuilder(node.resolve(target));
            for (String name : List.of("Authorization", "Origin")) {
                exchange.getRequestHeaders()
                        .getOrDefault(name, List.of())
                        .forEach(value -> request.header(name, value));
            }
            pass(client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream()), exchange);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private void pass(HttpResponse<InputStream> answer, HttpExchange exchange) throws IOException {
        for (String name : List.of("Content-Type", "Content-Security-Policy", "X-Content-Type-Options")) {
            answer.headers()
                    .firstValue(name)
                    .ifPresent(value -> exchange.getResponseHeaders().set(name, value));
        }
        try (InputStream body = answer.body()) {
            byte[] held = mode == Mode.BUFFERING ? body.readAllBytes() : new byte[0];
            exchange.sendResponseHeaders(answer.statusCode(), 0);
            exchange.getResponseBody().write(held);
            byte[] buffer = new byte[8192];
            for (int read = body.read(buffer); read > 0 && mode != Mode.UNAVAILABLE; read = body.read(buffer)) {
                exchange.getResponseBody().write(buffer, 0, read);
                exchange.getResponseBody().flush();
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
