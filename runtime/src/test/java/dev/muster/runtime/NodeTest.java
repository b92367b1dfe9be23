package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class NodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));

    @TempDir
    private Path data;

    @Test
    void events_and_saved_states_survive_passivation_and_a_restart() {
        Node.Builder builder =
                tallies().entity(Notepad.class, Notepad::new, PATIENT.withPassivateAfter(Duration.ofMillis(200)));
        try (Node node = builder.start()) {
            assertThat(node.entity(Tally.class, "visits").await(new Tally.Add(2)))
                    .isEqualTo(2L);
            assertThat(node.entity(Tally.class, "visits").await(new Tally.Add(3)))
                    .isEqualTo(5L);
            assertThat(node.where(Tally.class, "visits").toCompletableFuture().join())
                    .hasValue(node.self().node());

            EntityRef<Notepad> notepad = node.entity(Notepad.class, "n");
            assertThat(notepad.await(new Notepad.Write("one"))).isEqualTo(1);
            assertThat(notepad.await(new Notepad.Write("two"))).isEqualTo(2);
            await().atMost(PATIENCE).until(() -> Notepad.PASSIVATED.contains("n"));
            assertThat(notepad.await(new Notepad.Read())).containsExactly("one", "two");
            assertThat(notepad.await(new Notepad.Write("three"))).isEqualTo(3);
        }

        try (Node node = builder.start()) {
            assertThat(node.entity(Tally.class, "visits").await(new Tally.Get()))
                    .isEqualTo(5L);
            assertThat(node.entity(Notepad.class, "n").await(new Notepad.Read()))
                    .containsExactly("one", "two", "three");
        }
    }

    /** Counts its activations. */
    public static final class Riser extends Entity<Riser> {
        static final AtomicInteger ACTIVATIONS = new AtomicInteger();

        public record Rise() implements Request<Riser, Integer> {}

        public Riser() {
            on(Rise.class, rise -> reply(ACTIVATIONS.get()));
        }

        @Override
        protected void onActivate() {
            ACTIVATIONS.incrementAndGet();
        }
    }

    @Test
    void replicated_data_is_written_locally_and_routes_can_use_the_node() throws Exception {
        Node.Builder builder = Node.named("demo")
                .data(data)
                .web(
                        0,
                        (node, routes) -> routes.post("/click", request -> {
                            node.counters().get("clicks").increment();
                            return WebResponse.noContent();
                        }));

        try (Node node = builder.start()) {
            HttpRequest click = HttpRequest.newBuilder(node.webAddress().resolve("/click"))
                    .POST(HttpRequest.BodyPublishers.noBody())
                    .build();
            HttpResponse<String> answer = HttpClient.newHttpClient().send(click, HttpResponse.BodyHandlers.ofString());

            assertThat(answer.statusCode()).isEqualTo(204);
            assertThat(node.counters().get("clicks").value()).isEqualTo(1L);
            node.presence("room").join("ann", Map.of());
            assertThat(node.presence("room").list()).hasSize(1);
        }
    }

    @Test
    void writes_by_entities_on_a_leaving_node_reach_the_other_members() {
        AtomicReference<Node> leaving = new AtomicReference<>();
        AtomicInteger farewells = new AtomicInteger();
        try (Node first = guests(() -> {}).start()) {
            Node second = guests(() -> {
                        farewells.incrementAndGet();
                        leaving.get().counters().get("farewells").increment();
                    })
                    .seeds(first.self().node().address())
                    .start();
            leaving.set(second);
            for (int number = 0; number < 40; number++) {
                first.entity(Guest.class, "g" + number).await(new Guest.Greet());
            }

            Thread.currentThread().interrupt(); // Simulates ExecutorService.shutdownNow().
            second.close();

            assertThat(Thread.interrupted()).isTrue();
            assertThat(farewells).hasPositiveValue();
            assertThat(first.counters().get("farewells").value()).isEqualTo(farewells.get());
        }
    }

    private Node.Builder guests(Runnable farewell) {
        return Node.named("demo").data(data).entity(Guest.class, () -> new Guest(farewell), PATIENT);
    }

    /** Runs a callback when it is passivated. */
    public static final class Guest extends Entity<Guest> {
        private final Runnable farewell;

        public record Greet() implements Request<Guest, Void> {}

        Guest(Runnable farewell) {
            this.farewell = farewell;
            on(Greet.class, greet -> done());
        }

        @Override
        protected void onPassivate() {
            farewell.run();
        }
    }

    @Test
    @SuppressWarnings("try") // a node is closed before the end of its try block
    void an_entity_type_that_the_first_node_lacks_is_hosted_by_a_node_that_has_it() {
        try (Node first = tallies().start()) {
            Node.Builder next = tallies()
                    .entity(Riser.class, Riser::new, PATIENT.withRemember(Remember.ENTITIES))
                    .seeds(first.self().node().address());
            try (Node second = next.start()) {
                assertThat(second.entity(Riser.class, "r").await(new Riser.Rise()))
                        .isPositive();
                await().atMost(PATIENCE).until(() -> second.readiness().faults().isEmpty());

                first.close();

                assertThat(second.entity(Riser.class, "s").await(new Riser.Rise()))
                        .isPositive();
                assertThat(second.self().roles()).as("what people see").noneMatch(role -> role.contains("Riser"));
            }
        }
    }

    @Test
    void a_megabyte_of_text_is_sent_to_a_remote_entity_stored_and_read_back() {
        String text = "é".repeat(500_000);
        Node.Builder pads = Node.named("demo").data(data).entity(Notepad.class, Notepad::new, PATIENT);
        try (Node first = pads.start();
                Node second = pads.seeds(first.self().node().address()).start()) {
            EntityRef<Notepad> abroad = notepadOn(second, first);

            assertThat(abroad.await(new Notepad.Write(text))).isEqualTo(1);
            assertThat(abroad.await(new Notepad.Read())).containsExactly(text);
        }
    }

    private static EntityRef<Notepad> notepadOn(Node host, Node from) {
        AtomicInteger number = new AtomicInteger();
        await().atMost(PATIENCE).until(() -> {
            String id = "n" + number.incrementAndGet();
            from.entity(Notepad.class, id).await(new Notepad.Read());
            return from.where(Notepad.class, id)
                    .toCompletableFuture()
                    .join()
                    .equals(Optional.of(host.self().node()));
        });
        return from.entity(Notepad.class, "n" + number);
    }

    @Test
    void a_node_is_ready_once_it_can_locate_entities() {
        List<Readiness.Fault> early = new ArrayList<>();
        Node.Builder builder = guests(() -> {})
                .web(0, (node, routes) -> early.addAll(node.readiness().faults()));

        try (Node node = builder.start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());

            node.entity(Guest.class, "a").await(new Guest.Greet());
        }
        assertThat(early).extracting(Readiness.Fault::check).contains("entities");
    }

    @Test
    void concurrent_requests_right_after_the_start_all_get_replies() {
        try (Node node = guests(() -> {}).start()) {
            List<CompletableFuture<Void>> answers = IntStream.range(0, 20_000)
                    .mapToObj(number -> node.entity(Guest.class, "guest-" + number)
                            .ask(new Guest.Greet())
                            .toCompletableFuture())
                    .toList();

            answers.forEach(CompletableFuture::join);
        }
    }

    @Test
    void hosted_shards_appear_in_the_metrics_and_on_the_timeline() throws Exception {
        try (Node node = tallies().web(0).start()) {
            assertThat(node.entity(Tally.class, "a").await(new Tally.Add(1))).isEqualTo(1L);

            await().atMost(PATIENCE)
                    .until(() -> node.timeline().since(0).stream()
                            .anyMatch(event -> event.kind().equals("shard")));
            assertThat(metrics(node))
                    .contains("muster_local_shards{type=\"Tally\"} 1", "muster_journal_written_events_total 1")
                    .contains("muster_shard_moves_total{cause=\"load\"} 0")
                    .contains("muster_swim_local_health ", "muster_swim_events_total{event=\"probes-failed\"} 0")
                    .doesNotContain("\"a\"");
        }
    }

    @Test
    void a_journal_directory_that_cannot_be_created_fails_the_start() throws IOException {
        Path file = Files.createFile(data.resolve("occupied"));

        assertThatThrownBy(() -> tallies().data(file).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("cannot create the journal's directory " + file);
    }

    @Test
    void a_journal_file_that_is_not_a_database_fails_the_start() throws IOException {
        Files.writeString(
                data.resolve("journal.db"), "this is not a database at all, but it is long enough".repeat(40));

        assertThatThrownBy(() -> tallies().start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("journal.db");
    }

    @Test
    void sqlite_with_a_seed_on_another_machine_fails_the_start() {
        assertThatThrownBy(() -> tallies().seeds("10.0.0.5:7000").start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("the SQLite journal is shared by the nodes of one machine only, but the seed"
                        + " 10.0.0.5:7000 is on another machine");
    }

    @Test
    void an_unreachable_cassandra_fails_the_start() {
        assertThatThrownBy(
                        () -> tallies().cassandra("datacenter1", "127.0.0.1:1").start())
                .isInstanceOf(StartFailure.class)
                .hasMessage("No Cassandra server responds at [127.0.0.1:1]; start it, or correct"
                        + " datastax-java-driver.basic.contact-points");
    }

    @Test
    void an_invalid_cassandra_setting_is_rejected_with_key_range_and_value() {
        assertThatThrownBy(() -> tallies().cassandra("", "127.0.0.1:1").start())
                .isInstanceOf(StartFailure.class)
                .hasMessage("datastax-java-driver.basic.load-balancing-policy.local-datacenter must be "
                        + "the name of this node's data center, as shown by nodetool status, was empty");
    }

    @Test
    void nodes_with_different_journals_do_not_form_one_cluster() {
        Path here = data.resolve("here");
        Path there = data.resolve("there");
        try (Node seed = tallies().data(there).start()) {
            Node.Builder stranger =
                    tallies().data(here).seeds(seed.self().node().address()).joinTimeout(PATIENCE);

            assertThatThrownBy(stranger::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("keeps its events in the journal " + there + " (identity ")
                    .hasMessageContaining("but this node in " + here + " (identity ")
                    .hasMessageContaining(
                            "give all nodes on this machine the same data directory (muster.data; a relative path");
            try (Node friend = stranger.data(there).start()) {
                assertThat(friend.membership().members()).hasSize(2);
            }
        }
    }

    @Test
    void a_seed_with_an_incompatible_protocol_fails_the_start() {
        try (Node seed = Node.named("demo").entity(Scribe.class, Scribe::new).start()) {
            assertThatThrownBy(() -> Node.named("demo")
                            .entity(Rival.class, Rival::new)
                            .seeds(seed.self().node().address())
                            .joinTimeout(PATIENCE)
                            .start())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining(
                            "Scribe: component line of the request Write is written as String and read as long");
        }
    }

    /** The same entity type as {@link Rival}, in a release with an incompatible request. */
    static final class Scribe extends Entity<Scribe> {
        record Write(String line) implements Request<Scribe, Void> {}

        Scribe() {
            on(Scribe.Write.class, write -> done());
        }
    }

    @Wire("Scribe")
    static final class Rival extends Entity<Rival> {
        record Write(long line) implements Request<Rival, Void> {}

        Rival() {
            on(Rival.Write.class, write -> done());
        }
    }

    @Test
    void an_entity_without_a_handler_fails_the_start() {
        assertThatThrownBy(() -> Node.named("demo")
                        .entity(Forgetful.class, Forgetful::new)
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("Forgetful")
                .hasMessageContaining("Recall");
    }

    private Node.Builder tallies() {
        return Node.named("demo").data(data).entity(Tally.class, Tally::new, PATIENT);
    }

    private static String metrics(Node node) throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(node.webAddress().resolve("/metrics")).build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
