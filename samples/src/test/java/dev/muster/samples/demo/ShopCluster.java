package dev.muster.samples.demo;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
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
public final class ShopCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String OPEN = "The shop is open at ";

    public record Shop(String address, URI page, ChildJvm jvm) {}

    private final HttpClient http = HttpClient.newHttpClient();
    private final String token = UUID.randomUUID().toString();
    private final List<Shop> shops = new ArrayList<>();
    private final List<ChildJvm> jvms = new ArrayList<>();
    private final Path directory;
    private final Class<?> main;
    private final List<String> moreFlags;

    ShopCluster(Path directory) throws IOException {
        this(directory, TicketShop.class, List.of());
    }

    /** Creates a cluster whose nodes run another main class, which must start the shop as its own does. */
    public ShopCluster(Path directory, Class<?> main, List<String> moreFlags) throws IOException {
        this.directory = directory;
        this.main = main;
        this.moreFlags = moreFlags;
        Files.writeString(directory.resolve("token"), token);
    }

    /** Starts one more node and waits until it serves its page. */
    public void addNode() throws Exception {
        int port = findFreePort();
        List<String> flags = new ArrayList<>(ChildJvm.smallNodeFlags());
        flags.add("-Dmuster.demo.folder=" + directory);
        flags.add("-Dmuster.web-token-file=" + directory.resolve("token"));
        flags.addAll(moreFlags);
        ProcessBuilder command =
                ChildJvm.processBuilder(flags, System.getProperty("java.class.path"), main.getName(), List.of("0"));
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

    public List<Shop> liveNodes() {
        return shops.stream().filter(shop -> shop.jvm().process().isAlive()).toList();
    }

    /** Returns the live node that owns a concert, or empty while it has none. */
    Optional<Shop> findOwner(String concert) throws Exception {
        return findOwner("Concert", concert);
    }

    Optional<Shop> findOwner(String type, String id) throws Exception {
        URI where = liveNodes().get(0).page().resolve("/muster/where?type=" + type + "&id=" + id);
        String json = send(HttpRequest.newBuilder(where).header("Authorization", "Bearer " + token))
                .body();
        String owner = new ObjectMapper().readTree(json).path("owner").asText();
        return liveNodes().stream().filter(shop -> shop.address().equals(owner)).findFirst();
    }

    /** Holds one seat for another customer, in an order that is named after the seat. */
    void hold(String concert, String seat) {
        post("/orders/" + seat + "?customer=bob&concert=" + concert + "&seats=" + seat);
    }

    /** Checks out the order that {@link #hold} has placed for a seat. */
    void checkOut(String seat) {
        post("/orders/" + seat + "/checkout");
    }

    /** Repeats a write with one idempotency key until it succeeds, so that it outlasts a failover. */
    public void post(String path) {
        String key = UUID.randomUUID().toString();
        awaitSuccess(request(path).header("Idempotency-Key", key).POST(HttpRequest.BodyPublishers.noBody()));
    }

    /** Repeats a read until it succeeds. */
    public JsonNode get(String path) throws IOException {
        return new ObjectMapper().readTree(awaitSuccess(request(path)));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(liveNodes().get(0).page().resolve(path));
    }

    private String awaitSuccess(HttpRequest.Builder request) {
        return await(request.build().toString())
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(() -> send(request), response -> response.statusCode() / 100 == 2)
                .body();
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
