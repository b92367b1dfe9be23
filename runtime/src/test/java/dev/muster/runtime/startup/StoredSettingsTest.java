package dev.muster.runtime.startup;

import static dev.muster.runtime.startup.StoredDataTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Level;
import dev.muster.runtime.Node;
import dev.muster.runtime.startup.Shop.Note;
import dev.muster.runtime.startup.Shop.Till;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes with a setting that differs from the value with which their data was stored. */
@Tag("real-time")
@Tag("extended")
class StoredSettingsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    @TempDir
    private Path data;

    @AfterEach
    void repairReceivers() {
        Shop.RECEIVERS_FAIL.set(false);
    }

    @Test
    @Tag("slow")
    void another_number_of_shards_is_refused_even_on_request_while_reminders_are_pending() {
        storeReminders(8);

        assertRefused(tills(4), "stored with muster.shards = 8, but this node has 4", "Set muster.shards to 8");
        assertRefused(
                tills(4).settings(changed("muster.shards")),
                "muster.shards = 8, but this node has 4 and would not find them");
    }

    @Test
    @Tag("slow")
    void the_number_of_shards_can_be_changed_on_request_if_no_data_depends_on_it() {
        try (Node node = tills(8).start()) {
            node.entity(Till.class, "bar").await(new Till.Add(5));
        }

        try (Node node = tills(4).settings(changed("muster.shards")).start()) {
            assertThat(node.entity(Till.class, "bar").await(new Till.Total())).isEqualTo(5);
        }

        assertRefused(tills(8), "stored with muster.shards = 4");
    }

    @Test
    @Tag("slow")
    void the_shard_count_is_inferred_from_reminders_if_the_store_has_no_record_of_it() throws SQLException {
        storeReminders(8);
        deleteStates("muster settings|");

        assertRefused(tills(16), "stored with muster.shards = 8, but this node has 16");

        tills(8).start().close();
        assertRefused(tills(2), "the entities of Till were stored with muster.shards = 8");
    }

    @Test
    @Tag("slow")
    void the_shard_count_is_inferred_from_remembered_entities_if_there_is_no_contract() throws SQLException {
        try (Node node = rememberedNotes(8).start()) {
            for (int id = 0; id < 20; id++) {
                node.entity(Note.class, "note-" + id).await(new Note.Write("text"));
            }
        }
        deleteStates("muster %");

        assertRefused(rememberedNotes(2), "stored with muster.shards = 8, but this node has 2");
    }

    @Test
    @Tag("slow")
    void another_application_may_use_the_store_with_its_own_types_and_shards() {
        storeReminders(8);

        Node.named("notes")
                .data(data)
                .shards(2)
                .entity(Note.class, Note::new)
                .start()
                .close();

        tills(8).start().close();
    }

    @Test
    @Tag("slow")
    void a_cluster_with_durable_keys_is_renamed_only_on_request() {
        try (Node node = Node.named("shop").data(data).durableKeys("*").start()) {
            node.counters().get("visits").add(1);
            node.flush(Level.STORED, PATIENCE).toCompletableFuture().join();
        }
        Node.Builder renamed = Node.named("store").data(data).durableKeys("*");

        assertRefused(renamed, "the durable keys were stored with muster.cluster-name = shop, but this node has store");

        renamed.settings(changed("muster.cluster-name")).start().close();
    }

    @Test
    @Tag("slow")
    void the_size_limit_cannot_be_lowered_below_a_pending_message() {
        Shop.RECEIVERS_FAIL.set(true);
        try (Node node = notes(2).start()) {
            node.entity(Note.class, "draft").await(new Note.CopyTo("final", "x".repeat(100_000)));
        }

        assertRefused(
                notes(2).settings(Map.of("muster.largest-message", "64 KiB")),
                "muster.largest-message was lowered to 65536 bytes, but Note [draft] has an unanswered message");
    }

    @Test
    void only_recorded_settings_can_be_listed_as_changed() {
        assertRefused(
                tills(8).settings(changed("muster.shard")), "muster.changed-settings may contain only [muster.shards,");
    }

    private void storeReminders(int shards) {
        try (Node node = tills(shards).start()) {
            for (int id = 0; id < 20; id++) {
                node.entity(Till.class, "till-" + id).await(new Till.TipLater(1, Duration.ofDays(30)));
            }
        }
    }

    /** Deletes the matching state rows, to simulate a store written by an older version of Muster. */
    private void deleteStates(String pattern) throws SQLException {
        try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
                Statement statement = file.createStatement()) {
            assertThat(statement.executeUpdate("DELETE FROM state WHERE persistence_id LIKE '" + pattern + "'"))
                    .isPositive();
        }
    }

    private static Map<String, Object> changed(String key) {
        return Map.of("muster.changed-settings", List.of(key));
    }

    private Node.Builder tills(int shards) {
        return Node.named("shop").data(data).shards(shards).entity(Till.class, Till::new, PATIENT);
    }

    private Node.Builder notes(int shards) {
        return Node.named("shop").data(data).shards(shards).entity(Note.class, Note::new, PATIENT);
    }

    private Node.Builder rememberedNotes(int shards) {
        return Node.named("shop")
                .data(data)
                .shards(shards)
                .entity(Note.class, Note::new, PATIENT.withRemember(Remember.ENTITIES));
    }
}
