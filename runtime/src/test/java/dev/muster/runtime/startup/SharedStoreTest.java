package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordMarks;
import dev.muster.membership.record.Witness;
import dev.muster.runtime.CapturedLog;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.startup.Shop.Note;
import dev.muster.runtime.startup.Shop.Till;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.bridge.startup.OtherClusters;
import java.nio.file.Path;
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
@Tag("slow")
class SharedStoreTest {
    private final CapturedLog warnings = CapturedLog.warningsOf(OtherClusters.class);
    private final List<Node> nodes = new CopyOnWriteArrayList<>();

    @TempDir
    private Path data;

    @AfterEach
    void stop() {
        nodes.forEach(Node::close);
        warnings.close();
    }

    @Test
    void a_node_is_refused_while_another_cluster_hosts_its_type() {
        Node shop = start(tills("shop"));

        assertThatThrownBy(() -> start(tills("green")))
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("the cluster [shop] is running at", "hosts Till", "postgresql.schema");

        assertThat(shop.entity(Till.class, "bar").await(new Till.Total())).isZero();
    }

    @Test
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
    void a_stopped_cluster_can_be_renamed() {
        start(notes("notes")); // SQLite keeps the cluster records only while the file is open.
        try (Node shop = tills("shop").start()) {
            shop.entity(Till.class, "bar").await(new Till.Add(5));
        }

        Node renamed = start(tills("green"));

        assertThat(renamed.entity(Till.class, "bar").await(new Till.Total())).isEqualTo(5);
        assertThat(warnings.events()).isEmpty();
    }

    @Test
    void a_crashed_cluster_can_be_renamed_and_loses_its_record() {
        Witness witness = NodeStore.open(start(notes("notes")).system()).witness("shop");
        tills("shop").start().close();
        ClusterRecord stopped = read(witness);
        ClusterRecord crashed = RecordMarks.reset(
                stopped.next(7, new TreeSet<>(List.of(new NodeId("127.0.0.1", 7355, 1))), List.of()), true);
        assertThat(witness.replace(crashed).toCompletableFuture().join()).isEqualTo(crashed);

        start(tills("green"));

        assertThat(read(witness).voters()).isEmpty();
    }

    @Test
    void a_type_can_move_from_a_running_cluster_that_has_dropped_it() {
        tills("shop").entity(Note.class, Note::new).start().close();
        start(tills("shop").settings(Map.of("muster.retired-types", List.of("Note"))));

        start(notes("notes"));

        assertThat(warnings.events()).isEmpty();
    }

    @Test
    void clusters_that_share_only_built_in_types_start_with_a_warning() {
        start(tills("shop").coordination());

        start(notes("notes").coordination());

        assertWarned("[shop]", "muster-lock", "postgresql.schema");
    }

    @Test
    void a_cluster_without_a_record_causes_only_a_warning() {
        start(tills("shop").settings(Map.of("muster.downing.strategy", "keep-oldest")));

        start(tills("green"));

        assertWarned("[shop]", "[Till]", "may still be running");
    }

    private void assertWarned(String... parts) {
        assertThat(warnings.events()).hasSize(1);
        assertThat(warnings.events().get(0).getFormattedMessage()).contains(parts);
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
