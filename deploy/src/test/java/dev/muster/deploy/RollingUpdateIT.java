package dev.muster.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.deploy.Pods.Pod;
import dev.muster.postgresql.PostgresqlServer;
import io.fabric8.kubernetes.api.model.HTTPGetAction;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays the Deployment's rolling update with real processes that use the manifest's environment, probes, keys and
 * store.
 */
@Tag("chaos")
@EnabledOnOs(value = OS.LINUX, disabledReason = "each pod needs a loopback address of its own")
class RollingUpdateIT {
    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final int TILLS = 20;

    private final Manifests manifests = Manifests.read();
    private final HTTPGetAction readiness =
            manifests.container().getReadinessProbe().getHttpGet();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    /** The pods to which the service sends requests. */
    private final List<Pod> endpoints = new CopyOnWriteArrayList<>();

    private final AtomicLong sold = new AtomicLong();
    private volatile boolean isOver;
    private String webPort;

    RollingUpdateIT() throws IOException {}

    @Test
    void replacing_all_pods_at_new_addresses_fails_no_request_on_postgresql(@TempDir Path folder) throws Exception {
        PostgresqlServer.unavailableReason().ifPresent(reason -> abort(reason));
        try (PostgresqlServer server = PostgresqlServer.start()) {
            server.execute("CREATE ROLE shop LOGIN PASSWORD '" + Pods.SECRET + "'");
            server.execute("CREATE DATABASE shop OWNER shop");

            Pods.Store store = new Pods.Store("postgresql:5432", "127.0.0.1:" + server.port(), List.of());
            try (Pods pods = new Pods(manifests, folder, store)) {
                Files.copy(server.enableTls(), pods.volume("postgresql").resolve("ca.crt"));
                pods.applySchema();
            }
            replaceAllPods(manifests, folder, store);
        }
    }

    @Test
    void replacing_all_pods_at_new_addresses_fails_no_request_on_cassandra(@TempDir Path folder) throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(reason -> abort(reason));
        List<String> flags = List.of(
                "-Dmuster.persistence.cassandra.keyspace=pods_" + System.currentTimeMillis(),
                "-Dmuster.persistence.cassandra.schema=created");

        replaceAllPods(
                manifests.patched(Manifests.FOLDER.resolve("patches/cassandra.yaml")),
                folder,
                new Pods.Store(
                        "cassandra:9042", SharedCassandraServer.findOrStart().address(), flags));
    }

    private void replaceAllPods(Manifests deployed, Path folder, Pods.Store store) throws Exception {
        try (Pods pods = new Pods(deployed, folder, store)) {
            webPort = pods.port(readiness.getPort());
            makeSecrets(pods);
            List<Pod> former = new ArrayList<>();
            while (former.size() < manifests.deployment().getSpec().getReplicas()) {
                former.add(pods.start());
            }
            former.forEach(this::admit);
            CompletableFuture<Void> load = CompletableFuture.runAsync(this::sell, task -> new Thread(task).start());

            for (Pod pod : former) {
                admit(pods.start());
                endpoints.remove(pod);
                awaitSales(load); // Simulates the pause before SIGTERM.
                assertThat(pods.delete(pod)).isEqualTo(143);
                awaitSales(load);
            }
            isOver = true;
            load.join();

            for (Pod pod : endpoints) {
                HttpRequest.Builder members = request(pod, "/members").header("Authorization", "Bearer " + Pods.SECRET);
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(send(members).body()).isEqualTo("3"));
                assertThat(send(request(pod, "/members")).statusCode()).isEqualTo(401);
            }
        } finally {
            isOver = true;
        }
    }

    /**
     * Sends requests until the test ends. Each reply must be one more than the till's previous reply, which proves that
     * no write is lost or applied twice.
     */
    private void sell() {
        for (long sale = 0; !isOver; sale = sold.incrementAndGet()) {
            List<Pod> ready = List.copyOf(endpoints);
            Pod pod = ready.get((int) (sale % ready.size()));
            HttpResponse<String> answer =
                    send(request(pod, "/tills/" + sale % TILLS).POST(HttpRequest.BodyPublishers.noBody()));
            assertThat(answer.body()).as("the answer of %s", pod).isEqualTo(String.valueOf(sale / TILLS + 1));
        }
    }

    private void awaitSales(CompletableFuture<Void> load) {
        long before = sold.get();
        await().atMost(PATIENCE).until(() -> load.isDone() || sold.get() > before + 2 * TILLS);
        load.getNow(null);
    }

    private void admit(Pod pod) {
        await().atMost(PATIENCE)
                .failFast("see " + pod.log(), () -> !pod.process().isAlive())
                .ignoreExceptions()
                .until(() -> send(request(pod, readiness.getPath())).statusCode() == 200);
        String liveness = manifests.container().getLivenessProbe().getHttpGet().getPath();
        assertThat(send(request(pod, liveness)).statusCode()).isEqualTo(200);
        endpoints.add(pod);
    }

    private HttpRequest.Builder request(Pod pod, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + pod.address() + ":" + webPort + path))
                .timeout(PATIENCE);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /**
     * Creates the TLS stores and the web token. The self-signed certificate serves as its own certificate authority.
     */
    private static void makeSecrets(Pods pods) throws Exception {
        Path keys = pods.volume("tls").resolve("node.p12");
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        Process making = new ProcessBuilder(
                        keytool,
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=shop",
                        "-keystore",
                        keys.toString(),
                        "-storepass",
                        Pods.SECRET)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(making.waitFor()).isZero();
        Files.copy(keys, keys.resolveSibling("trust.p12"));
        Files.writeString(pods.volume("web").resolve("token"), Pods.SECRET);
    }
}
