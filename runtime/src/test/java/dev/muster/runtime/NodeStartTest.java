package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.MembershipEvent;
import dev.muster.runtime.health.Readiness;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("real-time")
@Tag("extended")
class NodeStartTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @RegisterExtension
    static final SharedNode SEED = new SharedNode(() -> Node.named("demo"));

    @Test
    void the_start_fails_if_the_node_stops_as_soon_as_it_is_up() {
        Node.Builder doomed = Node.named("doomed")
                .web(
                        0,
                        (node, routes) -> node.membership().subscribeInline(event -> {
                            if (event instanceof MembershipEvent.Up) {
                                CompletionStage<?> unused = CoordinatedShutdown.get(node.system())
                                        .runAll(CoordinatedShutdown.clusterDowningReason());
                            }
                        }));

        assertThatThrownBy(doomed::start).isInstanceOf(StartFailure.class).hasMessageContaining("start it again");
    }

    @Test
    void a_downed_node_is_not_live_even_if_a_blocked_actor_keeps_its_actor_system_from_terminating() {
        CompletableFuture<Done> isBlocked = new CompletableFuture<>();
        Semaphore release = new Semaphore(0);
        try (Node node = Node.named("demo")
                .settings(Map.of("pekko.coordinated-shutdown.phases.actor-system-terminate.timeout", "1s"))
                .web(0)
                .start()) {
            node.system()
                    .systemActorOf(
                            Behaviors.setup(context -> {
                                isBlocked.complete(Done.done());
                                release.acquireUninterruptibly();
                                return Behaviors.stopped();
                            }),
                            "blocked",
                            DispatcherSelector.blocking());
            try {
                assertThat(isBlocked).succeedsWithin(PATIENCE);

                Cluster cluster = Cluster.get(node.system());
                cluster.manager().tell(new Down(cluster.selfMember().address()));

                await().atMost(PATIENCE).until(() -> get(node, "/live").statusCode() == 503);
                assertThat(node.system().getWhenTerminated()).isNotDone();
            } finally {
                release.release();
            }
        }
    }

    @Test
    void a_single_node_is_live_and_ready_and_publishes_metrics() throws Exception {
        try (Node node = Node.named("demo").web(0).start()) {
            assertThat(node.self().status()).isEqualTo(dev.muster.membership.Member.Status.UP);
            assertThat(node.membership().members())
                    .extracting(member -> member.node())
                    .containsExactly(node.id());
            assertThat(get(node, "/live").statusCode()).isEqualTo(200);
            await().atMost(PATIENCE)
                    .untilAsserted(() ->
                            assertThat(get(node, "/ready").body()).isEqualTo("{\"status\":\"ready\",\"failing\":[]}"));
            assertThat(get(node, "/metrics").body())
                    .contains("muster_members{status=\"up\"} 1", "muster_jvm_memory_used_bytes{area=\"heap\"}")
                    .containsPattern("muster_start_seconds [0-9.]+");

            node.readiness().require("stock", () -> java.util.Optional.of("nothing \"left\""));

            HttpResponse<String> answer = get(node, "/ready");
            assertThat(answer.statusCode()).isEqualTo(503);
            assertThat(answer.body()).contains("{\"check\":\"stock\",\"detail\":\"nothing \\\"left\\\"\"}");
            assertThat(get(node, "/ready?exclude=journal-writable,stock").statusCode())
                    .isEqualTo(200);
            assertThat(get(node, "/ready?exclude=lease").statusCode()).isEqualTo(503);
        }
    }

    @Test
    void a_closing_node_ends_its_streams_first_and_answers_health_checks_until_it_has_left() throws IOException {
        CompletableFuture<Done> disconnected = new CompletableFuture<>();
        Node node = Node.named("closing")
                .web(
                        0,
                        (self, routes) -> routes.withPublicAccess()
                                .events("/feed", () -> "x", request -> () -> disconnected.complete(Done.done())))
                .start();
        URI address = node.webAddress();
        InputStream feed = address.resolve("/feed").toURL().openStream();
        assertThat(feed.read()).isNotNegative();
        CompletableFuture<Done> mayFinish = new CompletableFuture<>();
        CompletableFuture<Done> isLeaving = new CompletableFuture<>();
        CoordinatedShutdown.get(node.system()).addTask(CoordinatedShutdown.PhaseClusterExiting(), "hold", () -> {
            isLeaving.complete(Done.done());
            return mayFinish;
        });

        CompletableFuture<Void> closed = CompletableFuture.runAsync(node::close);

        assertThat(isLeaving).succeedsWithin(PATIENCE);
        assertThat(disconnected).succeedsWithin(PATIENCE);
        feed.close();
        assertThat(List.of("/live", "/ready", "/metrics"))
                .extracting(path -> get(address.resolve(path)).statusCode())
                .containsExactly(200, 503, 200);
        mayFinish.complete(Done.done());
        assertThat(closed).succeedsWithin(PATIENCE);
        assertThatThrownBy(() -> get(address.resolve("/live"))).isInstanceOf(ConnectException.class);
        node.close(); // Closing is idempotent.
        assertThat(node.system().whenTerminated().isCompleted()).isTrue();
    }

    @Test
    void a_node_is_ready_once_it_has_started_and_has_all_replicated_data() {
        Node seed = loneSeed();
        seed.counters().get("clicks").add(7);
        List<Readiness.Fault> early = new ArrayList<>();
        Node.Builder builder = Node.named("demo")
                .seeds(seed.self().node().address())
                .web(0, (node, routes) -> early.addAll(node.readiness().faults()));

        try (Node second = builder.start()) {
            await().atMost(PATIENCE).until(() -> second.readiness().faults().isEmpty());

            assertThat(second.counters().get("clicks").value()).isEqualTo(7);
            assertThat(early).extracting(Readiness.Fault::check).contains("replicated-data");
            assertThat(second.membership().members()).hasSize(2);
        }
        assertThat(loneSeed().timeline().since(0))
                .extracting(event -> event.kind())
                .contains("member");
    }

    @Test
    void a_port_in_use_is_reported_with_the_command_that_finds_the_process() throws IOException {
        try (ServerSocket holder = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = holder.getLocalPort();

            assertThatThrownBy(() -> Node.named("demo").port(port).start())
                    .isInstanceOf(StartFailure.class)
                    .hasMessage("port " + port
                            + " on 127.0.0.1 is taken, probably by another node or an earlier process of this "
                            + "one; stop it (ss -ltnp 'sport = :" + port
                            + "' shows the process) or set muster.port to another port");
            assertThatThrownBy(() -> Node.named("demo").web(port).start())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("set muster.web-port to another port");
        }
    }

    @Test
    void a_node_that_advertises_the_address_of_a_relay_is_reached_through_it() throws Exception {
        int known = freePort();
        int bound = freePort();
        try (Node behind = Node.named("relayed")
                        .port(known)
                        .bind("127.0.0.1", bound)
                        .start();
                Relay relay = Relay.between(known, bound);
                Node other = Node.named("relayed").seeds("127.0.0.1:" + known).start()) {
            assertThat(behind.self().node().address()).isEqualTo("127.0.0.1:" + known);
            assertThat(other.membership().members()).hasSize(2);
            assertThat(relay.relayed()).isPositive();
        }
    }

    @Test
    void a_bind_port_in_use_is_reported_with_the_bind_port_setting() throws IOException {
        try (ServerSocket holder = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int bound = holder.getLocalPort();
            int known = freePort();

            assertThatThrownBy(() -> Node.named("demo")
                            .port(known)
                            .bind("127.0.0.1", bound)
                            .start())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("port " + bound + " on 127.0.0.1 is taken")
                    .hasMessageContaining("set muster.bind-port to another port");
        }
        assertThatThrownBy(() ->
                        Node.named("demo").bind("192.0.2.1", -1).insecure().start())
                .isInstanceOf(StartFailure.class)
                .hasMessage("this machine has no address 192.0.2.1; set muster.bind-host to one of its own");
    }

    @Test
    void an_address_of_another_machine_fails_the_start() {
        assertThatThrownBy(() -> Node.named("demo").host("192.0.2.1").insecure().start())
                .isInstanceOf(StartFailure.class)
                .hasMessage("this machine has no address 192.0.2.1; set muster.host to one of its own");
    }

    @Test
    void unencrypted_traffic_beyond_loopback_fails_the_start() {
        assertThatThrownBy(() -> Node.named("demo").host("0.0.0.0").start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("muster.host must be a loopback address unless TLS is configured");
    }

    @Test
    @Tag("slow")
    void a_seed_of_another_cluster_fails_the_start() {
        Node seed = loneSeed();
        assertThatThrownBy(() -> Node.named("shop")
                        .seeds(seed.self().node().address())
                        .joinTimeout(PATIENCE)
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("belongs to the cluster 'demo', but this node belongs to 'shop'");
        assertThat(seed.membership().members()).hasSize(1);
    }

    @Test
    void a_seed_with_another_number_of_shards_fails_the_start() {
        Node seed = loneSeed();
        assertThatThrownBy(() -> Node.named("demo")
                        .seeds(seed.self().node().address())
                        .shards(64)
                        .joinTimeout(PATIENCE)
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("has 256 shards, but this node has 64");
    }

    @Test
    @Tag("slow")
    void an_absent_seed_is_reported_after_the_join_timeout() throws IOException {
        int port = freePort();

        assertThatThrownBy(() -> Node.named("demo")
                        .seeds("127.0.0.1:" + port)
                        .joinTimeout(Duration.ofSeconds(1))
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("no seed of 127.0.0.1:" + port + " answered within 1 s");
    }

    @Test
    @Tag("slow")
    void a_node_that_waits_for_its_cluster_uses_little_cpu() throws IOException {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        Node.Builder lonely =
                Node.named("demo").seeds("127.0.0.1:" + freePort()).joinTimeout(Duration.ofSeconds(3));
        long beginNanos = threads.getCurrentThreadCpuTime();

        assertThatThrownBy(lonely::start).isInstanceOf(StartFailure.class);

        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - beginNanos))
                .isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void a_failed_start_leaves_nothing_open() throws IOException {
        Node seed = loneSeed();
        int port = freePort();
        int web = freePort();

        assertThatThrownBy(() -> Node.named("shop")
                        .port(port)
                        .web(web)
                        .seeds(seed.self().node().address())
                        .joinTimeout(PATIENCE)
                        .start())
                .isInstanceOf(StartFailure.class);

        try (ServerSocket first = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                ServerSocket second = new ServerSocket(web, 1, InetAddress.getLoopbackAddress())) {
            assertThat(List.of(first.getLocalPort(), second.getLocalPort())).containsExactly(port, web);
        }
    }

    @Test
    void an_error_while_adding_routes_leaves_nothing_open() throws IOException {
        int port = freePort();
        Node.Builder broken = Node.named("shop").port(port).web(0, routes -> {
            throw new NoClassDefFoundError("gone");
        });

        assertThatThrownBy(broken::start).isInstanceOf(NoClassDefFoundError.class);

        try (ServerSocket free = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(free.getLocalPort()).isEqualTo(port);
        }
    }

    @Test
    @Tag("slow")
    void a_process_that_cannot_start_prints_one_line_and_exits_with_2() throws Exception {
        Process process = fork(Misconfigured.class);

        assertThat(output(process).lines())
                .containsExactly("muster: muster.port must be between 0 and 65535, was 70000");
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(2);
    }

    /** A program that configures an invalid port. */
    public static final class Misconfigured {
        private Misconfigured() {}

        public static void main(String[] arguments) {
            Node.named("demo").port(70_000).startOrExit();
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "UTF-8, ': 2: List should have ended with ]'",
        "UTF-16, ' is not in UTF-8, but probably in UTF-16; save it as UTF-8'"
    })
    void a_process_whose_settings_cannot_be_read_prints_the_reason_and_exits_with_2(
            String charset, String reason, @TempDir Path folder) throws Exception {
        Path file = Files.writeString(
                folder.resolve("application.conf"),
                "muster {\n  seeds = [127.0.0.1:7455]\n}\n",
                Charset.forName(charset));

        Process process = fork(Misconfigured.class, "-Dconfig.file=" + file);

        assertThat(output(process).lines()).singleElement().asString().startsWith("muster: " + file + reason);
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(2);
    }

    @Test
    @Tag("slow")
    void a_process_whose_node_was_downed_prints_the_reason_and_exits_with_4() throws Exception {
        Process process = fork(Downed.class);

        assertThat(output(process)).contains("muster: the cluster has removed this node; start the process again");
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(4);
    }

    /** A program that downs its own node. Only the node's threads keep the process alive. */
    public static final class Downed {
        private Downed() {}

        public static void main(String[] arguments) {
            Cluster cluster = Cluster.get(Node.named("demo").startOrExit().system());
            cluster.manager().tell(new Down(cluster.selfMember().address()));
        }
    }

    /** Returns the seed once the joiners of earlier tests have been removed. */
    private static Node loneSeed() {
        Node seed = SEED.get();
        await().atMost(PATIENCE).until(() -> seed.membership().members().size() == 1);
        return seed;
    }

    private static Process fork(Class<?> program) throws IOException {
        return fork(program, "-XX:TieredStopAtLevel=1");
    }

    private static Process fork(Class<?> program, String flag) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        flag,
                        "-cp",
                        System.getProperty("java.class.path"),
                        program.getName())
                .redirectErrorStream(true)
                .start();
    }

    private static String output(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static HttpResponse<String> get(Node node, String path) throws Exception {
        return get(node.webAddress().resolve(path));
    }

    private static HttpResponse<String> get(URI address) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(address).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
