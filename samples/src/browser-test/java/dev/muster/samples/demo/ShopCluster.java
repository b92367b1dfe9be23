package dev.muster.samples.demo;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.samples.tickets.TicketShop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Processes of the ticket shop that form a cluster through environment variables, as the manual describes. */
final class ShopCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String OPEN = "The shop is open at ";

    record Shop(String address, URI page, ChildJvm jvm) {}

    private final HttpClient http = HttpClient.newHttpClient();
    private final String token = UUID.randomUUID().toString();
    private final List<Shop> shops = new ArrayList<>();
    private final List<ChildJvm> jvms = new ArrayList<>();
    private final Path directory;

    ShopCluster(Path directory) throws IOException {
        this.directory = directory;
        Files.writeString(directory.resolve("token"), token);
    }

    /** Starts one more node and waits until it serves its page. */
    void addNode() throws Exception {
        int port = findFreePort();
        List<String> flags = new ArrayList<>(ChildJvm.smallNodeFlags());
        flags.add("-Dmuster.demo.folder=" + directory);
        flags.add("-Dmuster.web-token-file=" + directory.resolve("token"));
        ProcessBuilder command = ChildJvm.processBuilder(
                flags, System.getProperty("java.class.path"), TicketShop.class.getName(), List.of("0"));
        command.environment().put("MUSTER_PORT", Integer.toString(port));
        command.environment()
                .put("MUSTER_SEEDS", liveNodes().stream().map(Shop::address).collect(Collectors.joining(",")));
        CompletableFuture<URI> page = new CompletableFuture<>();
        JvmOutputReader output = JvmOutputReader.unlogged(
                line -> {
                    if (line.startsWith(OPEN)) {
                        page.complete(URI.create(line.substring(OPEN.length())));
                    }
                },
                () -> page.completeExceptionally(new IllegalStateException("The shop exited during startup")));
        ChildJvm jvm = ChildJvm.start("shop-" + port, command, output);
        jvms.add(jvm);
        jvm.killOnParentDeath();
        shops.add(new Shop("127.0.0.1:" + port, page.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS), jvm));
    }

    List<Shop> liveNodes() {
        return shops.stream().filter(shop -> shop.jvm().process().isAlive()).toList();
    }

    /** Returns the live node that owns a concert, or empty while it has none. */
    Optional<Shop> findOwner(String concert) throws Exception {
        URI where = liveNodes().get(0).page().resolve("/muster/where?type=Concert&id=" + concert);
        String json = send(HttpRequest.newBuilder(where).header("Authorization", "Bearer " + token))
                .body();
        String owner = new ObjectMapper().readTree(json).path("owner").asText();
        return liveNodes().stream().filter(shop -> shop.address().equals(owner)).findFirst();
    }

    /** Holds one seat for another customer. Starting an order is idempotent, so this retries through a failover. */
    void hold(String concert, String seat) {
        URI order = liveNodes()
                .get(0)
                .page()
                .resolve("/orders/" + seat + "?customer=bob&concert=" + concert + "&seats=" + seat);
        await("the order of " + seat)
                .atMost(TIMEOUT)
                .until(() -> send(HttpRequest.newBuilder(order).POST(HttpRequest.BodyPublishers.noBody()))
                                .statusCode()
                        == 200);
    }

    /** Checks out the order that {@link #hold} has placed for a seat, and waits for its end. */
    void checkOut(String seat) throws IOException, InterruptedException {
        URI checkout = liveNodes().get(0).page().resolve("/orders/" + seat + "/checkout");
        send(HttpRequest.newBuilder(checkout).POST(HttpRequest.BodyPublishers.noBody()));
    }

    @Override
    public void close() {
        jvms.forEach(ChildJvm::kill);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
    }

    static int findFreePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
