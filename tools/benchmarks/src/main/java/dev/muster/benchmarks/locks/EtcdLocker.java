package dev.muster.benchmarks.locks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;

/**
 * A client of etcd's lock service, which uses the JSON gateway over keep-alive connections. Each client needs its own
 * lease.
 */
final class EtcdLocker implements LockNode.Locker {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int TIMEOUT_MILLIS = 60_000;

    private final int port;
    private final String lease;

    EtcdLocker(int port) throws IOException {
        this.port = port;
        this.lease = post("lease/grant", Map.of("TTL", "86400")).path("ID").asText();
    }

    /** Waits until the etcd member at {@code port} grants leases. */
    static void awaitService(int port) throws IOException, InterruptedException {
        for (int attemptsLeft = TIMEOUT_MILLIS / 100; ; attemptsLeft--) {
            try {
                EtcdLocker unused = new EtcdLocker(port);
                return;
            } catch (IOException notReady) {
                if (attemptsLeft == 0) {
                    throw notReady;
                }
                Thread.sleep(100);
            }
        }
    }

    @Override
    public AutoCloseable acquire(String name) throws IOException {
        String encoded = Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8));
        String key = post("lock/lock", Map.of("name", encoded, "lease", lease))
                .required("key")
                .asText();
        return () -> post("lock/unlock", Map.of("key", key));
    }

    private JsonNode post(String path, Map<String, String> body) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create(EtcdCluster.url(port) + "/v3/" + path).toURL().openConnection();
        connection.setDoOutput(true);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        JSON.writeValue(connection.getOutputStream(), body);
        try (InputStream response = connection.getInputStream()) {
            return JSON.readTree(response.readAllBytes());
        }
    }
}
