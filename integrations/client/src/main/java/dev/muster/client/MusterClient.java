package dev.muster.client;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Calls the entities of a cluster from a program that is not a member, through the HTTP API of its nodes.
 *
 * <pre>{@code
 * try (MusterClient client = MusterClient.builder()
 *         .urls("http://shop-1:8090", "http://shop-2:8090")
 *         .build()) {
 *     long total = client.entity(Counter.class, "visits").once("order-17").await(new Counter.Add(1));
 * }
 * }</pre>
 *
 * <p>Calls are spread over the URLs, and a URL that fails is avoided. A plain ask is resent only if it certainly had no
 * effect. A request with an idempotency key is resent after every transient failure.
 *
 * <p>Create one client per cluster and share it. Thread safe.
 */
public final class MusterClient implements AutoCloseable {
    private final Transport transport;
    private final Operations operations = new Operations();

    private MusterClient(Transport transport) {
        this.transport = transport;
    }

    /** Returns a builder, which needs at least {@link Builder#urls(String...)}. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns a reference to an entity or a workflow, without contacting the cluster. It differs from a reference
     * inside the cluster in these ways:
     *
     * <ul>
     *   <li>Any call can also fail with {@link CallRefused}.
     *   <li>Requests that are in progress at the same time can arrive in any order.
     *   <li>{@code tell} is an ask whose reply is discarded and whose failure is logged.
     *   <li>The default timeouts are those of the builder, not those of the entity type.
     *   <li>Callbacks and subscribers run on the client's threads, and may block.
     *   <li>Each subscriber of a watch has its own connection. After a reconnect, it can briefly see an older reply.
     * </ul>
     *
     * @throws IllegalArgumentException if the id is empty or not valid Unicode
     */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return new HttpEntityRef<>(transport, operations, Objects.requireNonNull(type, "type"), id);
    }

    /**
     * Waits for the tells in progress, for at most the ask timeout, and then ends all calls and watches. A call that
     * may have taken effect fails with {@link dev.muster.sharding.AskTimeout}. Other calls, watches and all later calls
     * fail with {@link dev.muster.sharding.NotOwner}. A client that was passed to {@link Builder#httpClient} stays
     * open.
     */
    @Override
    public void close() {
        transport.close();
    }

    /** Configures a {@link MusterClient}. Every duration must be positive and at most one hour. Not thread safe. */
    public static final class Builder {
        private List<String> urls = List.of();
        private Supplier<Map<String, String>> headers = Map::of;
        private @Nullable SSLContext sslContext;
        private @Nullable HttpClient httpClient;
        private @Nullable Duration connectTimeout;
        private Duration askTimeout = Duration.ofSeconds(5);
        private Duration onceTimeout = Duration.ofSeconds(30);
        private Duration attemptTimeout = Duration.ofSeconds(5);
        private Duration watchIdleTimeout = Duration.ofSeconds(45);
        private int maxResponseBytes = 32 << 20;
        private int maxPendingCalls = 1024;

        private Builder() {}

        /**
         * Sets the addresses of the API, such as {@code http://shop-1:8090} or {@code https://gateway/shop}. All must
         * lead to the same cluster.
         *
         * @throws IllegalArgumentException if one is not an HTTP or HTTPS URL, or has a user, a query or a fragment
         */
        public Builder urls(String... urls) {
            return urls(Arrays.asList(urls));
        }

        /** Like {@link #urls(String...)}, for a list. */
        public Builder urls(List<String> urls) {
            this.urls = urls.stream().map(Endpoints::normalize).distinct().toList();
            return this;
        }

        /** Like {@link #urls(String...)}, for parsed URLs. */
        public Builder urls(URI... urls) {
            return urls(Arrays.stream(urls).map(URI::toString).toList());
        }

        /**
         * Sets the source of additional headers, such as {@code Authorization} or {@code traceparent}. It is called
         * once for each call, on the caller's thread. If it throws, or returns a header that is invalid or that the
         * client sets itself, the call fails with {@link CallRefused}. A watch calls it on a client thread for each
         * connection, and tries again later if it fails.
         */
        public Builder headers(Supplier<Map<String, String>> headers) {
            this.headers = Objects.requireNonNull(headers, "headers");
            return this;
        }

        /** Sets the trusted certificates, and the client certificate if there is one. The default is the JVM's. */
        public Builder sslContext(SSLContext sslContext) {
            this.sslContext = Objects.requireNonNull(sslContext, "sslContext");
            return this;
        }

        /**
         * Uses your own HTTP client, for example one with a proxy. Give it a connect timeout that is shorter than the
         * ask timeout, so that a plain ask has time to try another URL. It cannot be combined with {@link #sslContext}
         * or {@link #connectTimeout}.
         */
        public Builder httpClient(HttpClient httpClient) {
            this.httpClient = Objects.requireNonNull(httpClient, "httpClient");
            return this;
        }

        /** Sets how long to wait for a connection before trying another URL. The default is 2 seconds. */
        public Builder connectTimeout(Duration timeout) {
            this.connectTimeout = ClientSettings.requireTimeout(timeout);
            return this;
        }

        /** Sets the total time for an ask without a key or a timeout of its own. The default is 5 seconds. */
        public Builder askTimeout(Duration timeout) {
            this.askTimeout = ClientSettings.requireTimeout(timeout);
            return this;
        }

        /** Sets the total time for an ask with a key and without a timeout of its own. The default is 30 seconds. */
        public Builder onceTimeout(Duration timeout) {
            this.onceTimeout = ClientSettings.requireTimeout(timeout);
            return this;
        }

        /**
         * Sets how long an ask with a key, or a watch that connects, waits for one URL before it tries the next. The
         * default is 5 seconds.
         */
        public Builder attemptTimeout(Duration timeout) {
            this.attemptTimeout = ClientSettings.requireTimeout(timeout);
            return this;
        }

        /**
         * Sets how long the connection of a watch may be silent before it is replaced. It should be well above the
         * interval of the server's keep-alive comments. The default is 45 seconds.
         */
        public Builder watchIdleTimeout(Duration timeout) {
            this.watchIdleTimeout = ClientSettings.requireTimeout(timeout);
            return this;
        }

        /**
         * Limits the size of a reply as JSON. A larger one fails the call or the watch with
         * {@link dev.muster.sharding.UnserializableMessage}. The default is 32 MiB.
         */
        public Builder maxResponseBytes(int bytes) {
            this.maxResponseBytes = requirePositive("maxResponseBytes", bytes);
            return this;
        }

        /**
         * Limits the asks and tells in progress, each of which needs a connection. Further ones fail with
         * {@link dev.muster.sharding.Overloaded}. The default is 1,024.
         */
        public Builder maxPendingCalls(int calls) {
            this.maxPendingCalls = requirePositive("maxPendingCalls", calls);
            return this;
        }

        /**
         * Creates the client, which connects on first use.
         *
         * @throws IllegalStateException if there is no URL, or {@link #httpClient} is combined with an option it
         *     replaces
         */
        public MusterClient build() {
            if (urls.isEmpty()) {
                throw new IllegalStateException("a client needs at least one URL; call urls(...)");
            } else if (httpClient != null && (sslContext != null || connectTimeout != null)) {
                throw new IllegalStateException(
                        "httpClient(...) cannot be combined with sslContext(...) or connectTimeout(...); set them on that client");
            }
            ClientSettings settings = new ClientSettings(
                    askTimeout, onceTimeout, attemptTimeout, watchIdleTimeout, maxResponseBytes, maxPendingCalls);
            return new MusterClient(new Transport(
                    settings,
                    new Endpoints(urls),
                    headers,
                    httpClient == null ? createHttpClient() : httpClient,
                    httpClient == null));
        }

        private HttpClient createHttpClient() {
            HttpClient.Builder http = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(Objects.requireNonNullElse(connectTimeout, Duration.ofSeconds(2)));
            return (sslContext == null ? http : http.sslContext(sslContext)).build();
        }

        private static int requirePositive(String name, int value) {
            if (value < 1) {
                throw new IllegalArgumentException(name + " must be positive, was " + value);
            }
            return value;
        }
    }
}
