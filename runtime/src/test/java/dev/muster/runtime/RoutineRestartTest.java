package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node may host when it starts beside a running cluster that has no store. */
@Tag("real-time")
@Tag("extended")
class RoutineRestartTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final List<Node> nodes = new ArrayList<>();

    static final class Seat extends Entity<Seat> {
        record Locate() implements Request<Seat, String> {}

        Seat(String host) {
            on(Locate.class, locate -> reply(host));
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(Node::close);
    }

    @Test
    void the_only_seed_rejoins_its_cluster_before_it_serves() {
        Node seed = start("seed", 0);
        String address = seed.self().node().address();
        start("member", 0, address);
        seed.close();

        Node restarted = start("restarted", seed.self().node().port(), address);

        assertThat(restarted.membership().members()).hasSize(2);
    }

    @Test
    void a_node_gets_shards_once_it_is_ready_and_does_not_delay_those_of_others() {
        AtomicBoolean isWarm = new AtomicBoolean();
        String seed = start("first", 0).self().node().address();
        start("cold", 0, seed)
                .readiness()
                .require("cache-warm", () -> isWarm.get() ? Optional.empty() : Optional.of("loading"));
        start("second", 0, seed);
        assertThat(findHosts()).doesNotContain("cold");

        start("third", 0, seed);
        await().atMost(PATIENCE).until(() -> findHosts().contains("third"));
        assertThat(findHosts()).doesNotContain("cold");

        isWarm.set(true);
        await().atMost(PATIENCE).until(() -> findHosts().contains("cold"));
    }

    @Test
    void a_ready_node_gets_its_part_of_the_shards_of_an_unready_one() {
        Node cold = start("cold", 0);
        cold.readiness().require("cache-warm", () -> Optional.of("loading"));
        assertThat(findHosts()).containsExactly("cold");

        start("ready", 0, cold.self().node().address());

        await().atMost(PATIENCE).until(() -> findHosts().contains("ready"));
    }

    @Test
    void a_node_that_has_announced_its_leave_gets_no_shards() {
        Node leaver = start("leaver", 0);
        start("staying", 0, leaver.self().node().address());
        await().atMost(PATIENCE).until(() -> nodes.get(1).readiness().faults().isEmpty());
        CompletableFuture<Set<String>> hosts = new CompletableFuture<>();
        CoordinatedShutdown.get(leaver.system())
                .addTask(
                        CoordinatedShutdown.PhaseServiceStop(),
                        "find-hosts",
                        () -> hosts.completeAsync(this::findHosts).thenApply(found -> Done.done()));

        leaver.close();

        assertThat(hosts).isCompletedWithValue(Set.of("staying"));
    }

    @Test
    void exactly_one_of_two_clusters_yields_when_they_meet(@TempDir Path folder) throws IOException {
        Path contacts = folder.resolve("contacts");
        Node first = start("first", 0);
        Files.writeString(contacts, first.self().node().address());
        Node member =
                builder("member", 0).discoverByFile(contacts).initialNodes(1).start();
        nodes.add(member);
        first.close();
        Node other = start("other", 0);

        Files.writeString(contacts, other.self().node().address());

        await().atMost(PATIENCE)
                .until(() -> Stream.of(member, other)
                        .anyMatch(node -> node.system().whenTerminated().isCompleted()));
        assertThat(List.of(member, other))
                .filteredOn(node -> node.readiness().faults().isEmpty())
                .hasSize(1);
    }

    private Set<String> findHosts() {
        return IntStream.range(0, 100)
                .mapToObj(id -> nodes.get(0)
                        .entity(Seat.class, "s" + id)
                        .ask(new Seat.Locate(), PATIENCE)
                        .toCompletableFuture()
                        .join())
                .collect(Collectors.toSet());
    }

    private Node start(String name, int port, String... seeds) {
        Node node = builder(name, port).seeds(seeds).start();
        nodes.add(node);
        return node;
    }

    private static Node.Builder builder(String name, int port) {
        return Node.named("seats")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(port)
                .shards(16)
                .entity(Seat.class, () -> new Seat(name));
    }
}
