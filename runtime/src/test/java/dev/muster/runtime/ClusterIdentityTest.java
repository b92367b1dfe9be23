package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the store, and not a name or an address, decides which cluster a node belongs to. */
@Tag("real-time")
@Tag("extended")
class ClusterIdentityTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    static final class Tally extends DurableEntity<Tally, Long> {
        record Add() implements Request<Tally, Long> {}

        Tally() {
            super(0L);
            on(Add.class, add -> save(state() + 1).thenReply(total -> total));
        }
    }

    @Test
    @Tag("slow")
    void nodes_find_each_other_through_postgresql_and_one_of_them_starts_again_alone() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        String url = PostgresqlServer.shared().createDatabase();

        requireRestartAlone(() -> shop().postgresql(url).discoverByStore().initialNodes(2));
    }

    @Test
    void nodes_find_each_other_through_the_store_and_no_copy_of_it_forms_a_second_cluster() throws IOException {
        Path original = folder.resolve("original");
        Path copy = Files.createDirectory(folder.resolve("copy"));
        requireRestartAlone(() -> shop().data(original).discoverByStore().initialNodes(2));
        try (Stream<Path> files = Files.list(original)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }

        try (Node first = shop().data(original).start()) {
            Node.Builder second = shop().data(copy)
                    .port(port)
                    .seeds(first.membership().self().node().address(), "127.0.0.1:" + port)
                    .initialNodes(2);

            assertThatThrownBy(second::start).hasMessageContaining("one of them is a copy of the other");
        }
    }

    private static void requireRestartAlone(Supplier<Node.Builder> builder) {
        CompletableFuture<Node> starting =
                CompletableFuture.supplyAsync(builder.get()::start, task -> new Thread(task).start());
        try (Node first = builder.get().start();
                Node second = starting.join()) {
            assertThat(add(first)).isEqualTo(1);
            assertThat(add(second)).isEqualTo(2);
        }

        try (Node alone = builder.get().start()) {
            assertThat(add(alone)).isEqualTo(3);
        }
    }

    @Test
    void a_namesake_among_the_contact_points_keeps_no_node_from_joining_its_own_cluster() throws IOException {
        Path production = folder.resolve("production");
        try (Node staging = shop().data(folder.resolve("staging")).start();
                Node first = shop().data(production).start()) {
            add(first);
            Path contacts = Files.write(
                    folder.resolve("contacts"),
                    List.of(staging.self().node().address(), first.self().node().address()));

            try (Node second = shop().data(production)
                    .discoverByFile(contacts)
                    .initialNodes(2)
                    .start()) {
                assertThat(add(second)).isEqualTo(2);
                assertThat(second.membership().members()).hasSize(2);
                assertThat(staging.membership().members()).hasSize(1);
                assertThat(add(staging)).isEqualTo(1);
            }
        }
    }

    @Test
    void a_node_does_not_form_a_second_cluster_beside_a_namesake_with_another_store() throws IOException {
        try (Node running = shop().data(folder.resolve("right")).start()) {
            Node.Builder misconfigured = beside(running, shop().data(folder.resolve("wrong")));

            assertThatThrownBy(misconfigured::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContainingAll("keeps its events in the journal", "contact-with-another-store");
            misconfigured
                    .settings(Map.of("muster.accepted-risks", "contact-with-another-store"))
                    .start()
                    .close();
        }
    }

    @Test
    void the_first_node_with_a_store_does_not_start_beside_members_without_one() throws IOException {
        try (Node running = Node.named("shop").entity(Echo.class, Echo::new).start()) {
            Node.Builder withStore =
                    beside(running, shop().entity(Echo.class, Echo::new).data(folder));

            assertThatThrownBy(withStore::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("the running members of its cluster, such as "
                            + running.self().node().address() + ", have none");
        }
    }

    private static Node.Builder beside(Node running, Node.Builder next) throws IOException {
        try (ServerSocket free = new ServerSocket(0)) {
            return next.port(free.getLocalPort())
                    .seeds(running.self().node().address(), "127.0.0.1:" + free.getLocalPort())
                    .initialNodes(1);
        }
    }

    static final class Echo extends Entity<Echo> {
        record Ping() implements Request<Echo, Void> {}

        Echo() {
            on(Ping.class, ping -> done());
        }
    }

    @Test
    void a_node_that_only_calls_cannot_discover_through_the_store() {
        assertThatThrownBy(Node.named("shop").calls(Tally.class, Tally::new).discoverByStore()::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("muster.discovery.method must not be store on a node that only calls");
    }

    private static Node.Builder shop() {
        return Node.named("shop").profile(Profile.LOCAL).joinTimeout(PATIENCE).entity(Tally.class, Tally::new);
    }

    private static long add(Node node) {
        return node.entity(Tally.class, "a")
                .ask(new Tally.Add(), PATIENCE)
                .toCompletableFuture()
                .join();
    }
}
