package dev.muster.runtime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Confidant.Forget;
import dev.muster.runtime.Confidant.Recall;
import dev.muster.runtime.Confidant.Secrets;
import dev.muster.runtime.Confidant.Tell;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what remains in the store after an entity is erased. */
@Tag("real-time")
@Tag("extended")
class ErasedEntityTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String SNAPSHOTS = "SELECT count(*) FROM snapshot WHERE persistence_id = 'Confidant|ann'";

    @TempDir
    private Path data;

    private @Nullable Connection journal;

    @AfterEach
    void close() throws SQLException {
        if (journal != null) {
            journal.close();
        }
    }

    @Test
    void an_erased_id_can_be_reused_and_later_readers_see_a_gap() throws Exception {
        try (Node node = confidants().start()) {
            tell(node, "ann", 7);

            node.entity(Confidant.class, "ann").await(new Forget());

            assertThat(countSnapshots()).isZero();
            tell(node, "ann", 2);
        }
        try (Node node = confidants().start()) {
            assertThat(node.entity(Confidant.class, "ann").await(new Recall()))
                    .isEqualTo(new Secrets(List.of("secret 1", "secret 2")));
            assertThat(node.eventsOf(Confidant.class)
                            .after(EventOffset.START)
                            .take(3)
                            .runWith(Sink.seq(), node.system())
                            .toCompletableFuture()
                            .get(1, TimeUnit.MINUTES))
                    .extracting(EntityEvent::isGap)
                    .containsExactly(true, false, false);
        }
    }

    @Test
    void a_snapshot_saved_by_a_former_owner_after_the_erasure_is_ignored() throws Exception {
        try (Node node = confidants().start()) {
            tell(node, "ann", 3);
            await().atMost(PATIENCE).until(() -> countSnapshots() == 1);
            statement().execute("CREATE TEMP TABLE stale AS SELECT * FROM snapshot");
            node.entity(Confidant.class, "ann").await(new Forget());
            statement().execute("INSERT INTO snapshot SELECT * FROM stale");

            assertThat(node.entity(Confidant.class, "ann").await(new Recall())).isEqualTo(new Secrets(List.of()));

            await().atMost(PATIENCE).until(() -> countSnapshots() == 0);
            tell(node, "ann", 1);
            node.entity(Confidant.class, "ann").await(new Forget());
            tell(node, "ann", 2);
            statement().execute("INSERT INTO snapshot SELECT * FROM stale");
        }
        try (Node node = confidants().start()) {
            assertThat(node.entity(Confidant.class, "ann").await(new Recall()))
                    .isEqualTo(new Secrets(List.of("secret 1", "secret 2")));
        }
    }

    @Test
    void an_erased_remembered_entity_is_neither_reactivated_nor_listed() throws Exception {
        try (Node node = confidants().start()) {
            tell(node, "ann", 1);
            tell(node, "bob", 1);
            assertThat(lists()).anyMatch(list -> list.contains("ann"));

            node.entity(Confidant.class, "ann").await(new Forget());

            assertThat(lists()).noneMatch(list -> list.contains("ann")).anyMatch(list -> list.contains("bob"));
        }
        Confidant.ACTIVATED.clear();
        try (Node node = confidants().start()) {
            await().atMost(PATIENCE).until(() -> Confidant.ACTIVATED.contains("bob"));

            assertThat(Confidant.ACTIVATED).containsExactly("bob");
            assertThat(node.entity(Confidant.class, "ann").await(new Recall())).isEqualTo(new Secrets(List.of()));
        }
    }

    /** Connects on first use, when a node has created the file. Closing the connection closes its statements. */
    private Statement statement() throws SQLException {
        if (journal == null) {
            journal = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
        }
        return journal.createStatement();
    }

    private int countSnapshots() throws SQLException {
        try (ResultSet rows = statement().executeQuery(SNAPSHOTS)) {
            return rows.getInt(1);
        }
    }

    /** Returns the stored events and snapshots that list the remembered entities, as text. */
    private List<String> lists() throws SQLException {
        List<String> lists = new ArrayList<>();
        try (ResultSet rows = statement().executeQuery("""
                SELECT payload FROM event JOIN entity USING (entity) WHERE persistence_id LIKE '$roster|%' AND payload IS NOT NULL
                UNION ALL SELECT payload FROM snapshot WHERE persistence_id LIKE '$roster|%'""")) {
            while (rows.next()) {
                lists.add(new String(rows.getBytes(1), ISO_8859_1));
            }
        }
        return lists;
    }

    private static void tell(Node node, String id, int secrets) {
        for (int i = 1; i <= secrets; i++) {
            assertThat(node.entity(Confidant.class, id).await(new Tell("secret " + i)))
                    .isEqualTo(i);
        }
    }

    private Node.Builder confidants() {
        EntitySettings settings = EntitySettings.defaults()
                .withAskTimeout(Duration.ofMinutes(1))
                .withSnapshotEvery(3)
                .withRemember(Remember.ENTITIES);
        return Node.named("demo").data(data).shards(1).entity(Confidant.class, Confidant::new, settings);
    }
}
