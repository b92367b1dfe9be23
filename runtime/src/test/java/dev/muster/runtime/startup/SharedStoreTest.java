package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.startup.Shop.Note;
import dev.muster.runtime.startup.Shop.Till;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.bridge.startup.OtherClusters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts clusters with different names on one store. */
@Tag("real-time")
class SharedStoreTest {
    private static final Map<String, Object> RENAMED =
            Map.of("muster.changed-settings", List.of("muster.cluster-name"));

    private final List<Node> nodes = new CopyOnWriteArrayList<>();

    @TempDir
    private Path data;

    @AfterEach
    void stop() {
        nodes.forEach(Node::close);
    }

    @Test
    @Tag("slow")
    void a_node_is_refused_while_another_cluster_hosts_its_type() {
        Node shop = start(tills("shop"));

        assertThatThrownBy(() -> start(tills("green")))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("the cluster [shop] is running at", "hosts Till", "postgresql.schema");

        assertThat(shop.entity(Till.class, "bar").await(new Till.Total())).isZero();
    }

    @Test
    @Tag("extended")
    void a_cluster_knows_the_types_whose_views_it_must_leave_alone() {
        start(tills("shop"));
        Node notes = start(notes("notes"));

        assertThat(OtherClusters.readTypesOfOthers(
                        notes.system().classicSystem(), () -> StoreReaders.openView(notes.system()), "notes"))
                .containsExactly("Till");
    }

    @Test
    @Tag("slow")
    void one_of_two_clusters_that_start_together_is_refused() {
        List<CompletableFuture<String>> starts = Stream.of("blue", "green")
                .map(name -> CompletableFuture.runAsync(() -> start(tills(name)), task -> new Thread(task).start())
                        .handle((unused, failure) -> String.valueOf(failure)))
                .toList();

        assertThat(starts.stream().map(CompletableFuture::join).toList())
                .filteredOn(outcome -> outcome.contains("would run the same entities a second time"))
                .hasSize(1);
        assertThat(nodes).hasSize(1);
    }

    @Test
    @Tag("slow")
    void a_stopped_cluster_can_be_renamed() {
        start(notes("notes")); // SQLite keeps the cluster records only while the file is open.
        try (Node shop = tills("shop").start()) {
            shop.entity(Till.class, "bar").await(new Till.Add(5));
        }

        Node renamed = start(tills("green"));

        assertThat(renamed.entity(Till.class, "bar").await(new Till.Total())).isEqualTo(5);
    }

    @Test
    @Tag("slow")
    void a_crashed_cluster_can_be_renamed_and_loses_its_record() {
        Witness witness = NodeStore.open(start(notes("notes")).system()).witness("shop");
        tills("shop").start().close();
        ClusterRecord stopped = read(witness);
        ClusterRecord crashed = stopped.next(7, new TreeSet<>(List.of(new NodeId("127.0.0.1", 7355, 1))), List.of());
        assertThat(witness.replace(crashed).toCompletableFuture().join()).isEqualTo(crashed);

        start(tills("green"));

        assertThat(read(witness).voters()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_type_can_move_from_a_running_cluster_that_has_dropped_it() {
        tills("shop").entity(Note.class, Note::new).start().close();
        start(tills("shop").settings(Map.of("muster.retired-types", List.of("Note"))));

        Node notes = start(notes("notes"));

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(notes.readiness().faults()).isEmpty());
    }

    @Test
    @Tag("extended")
    void locks_and_cells_belong_to_one_cluster_even_while_it_is_stopped() {
        tills("shop").coordination().start().close();

        assertThatThrownBy(() -> start(notes("notes").coordination()))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("belong to the cluster [shop]", "muster-lock", "postgresql.schema");

        start(notes("notes"));
        start(tills("shop").coordination());
    }

    @Test
    @Tag("slow")
    void a_confirmed_rename_does_not_take_the_locks_of_a_running_cluster() {
        start(tills("shop").coordination());

        assertThatThrownBy(() -> start(notes("notes").coordination().settings(RENAMED)))
                .hasMessageContainingAll("the cluster [shop] is running at", "muster-lock");
    }

    @Test
    @Tag("extended")
    void a_refused_cluster_continues_with_its_data_on_a_copy_of_the_store(@TempDir Path copy) throws IOException {
        try (Node notes = notes("notes").coordination().start()) {
            notes.cells().get("motto", String.class).set("kept");
        }
        tills("shop").coordination().settings(RENAMED).start().close();
        Files.copy(data.resolve("journal.db"), copy.resolve("journal.db"));
        start(tills("shop").coordination());

        notes("notes").coordination().data(copy).settings(RENAMED).start().close();
        Node moved = start(notes("notes").coordination().data(copy));

        assertThat(moved.cells().get("motto", String.class).get()).hasValue("kept");
    }

    @Test
    @Tag("slow")
    void a_cluster_without_a_record_is_replaced_only_after_a_confirmation() {
        tills("shop")
                .settings(Map.of("muster.downing.strategy", "keep-oldest"))
                .start()
                .close();

        assertThatThrownBy(() -> start(tills("green")))
                .hasMessageContainingAll("[shop] hosts Till", "changed-settings");

        start(tills("green").settings(RENAMED));
    }

    private static ClusterRecord read(Witness witness) {
        return witness.read().toCompletableFuture().join();
    }

    private Node start(Node.Builder builder) {
        Node node = builder.start();
        nodes.add(node);
        return node;
    }

    private Node.Builder tills(String name) {
        return Node.named(name).data(data).shards(2).entity(Till.class, Till::new);
    }

    private Node.Builder notes(String name) {
        return Node.named(name).data(data).shards(2).entity(Note.class, Note::new);
    }
}
