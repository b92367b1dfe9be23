package dev.muster.client;

import dev.muster.client.Shop.Counter;
import dev.muster.sharding.EntityRef;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;

/** Creates scripted servers and clients, and closes them after each test. */
abstract class FakeServerFixture {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    FakeServer server(FakeServer.Step... script) throws IOException {
        return closeLater(new FakeServer(script));
    }

    /** Returns the URL of a port that this test holds but does not listen on. */
    String refusingUrl() throws IOException {
        Socket reserved = closeLater(new Socket());
        reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return "http://127.0.0.1:" + reserved.getLocalPort();
    }

    static MusterClient.Builder builder(String... urls) {
        return MusterClient.builder()
                .urls(urls)
                .askTimeout(PATIENCE)
                .onceTimeout(PATIENCE)
                .attemptTimeout(PATIENCE);
    }

    EntityRef<Counter> counter(MusterClient.Builder builder) {
        return closeLater(builder.build()).entity(Counter.class, "c");
    }

    EntityRef<Counter> counter(String... urls) {
        return counter(builder(urls));
    }

    static void waitUntil(Callable<Boolean> condition) {
        Awaitility.await().pollInterval(Duration.ofMillis(5)).atMost(PATIENCE).until(condition);
    }

    static Throwable failureOf(CompletionStage<?> stage) throws Exception {
        return stage.handle((reply, failure) -> failure).toCompletableFuture().get(2, TimeUnit.MINUTES);
    }
}
