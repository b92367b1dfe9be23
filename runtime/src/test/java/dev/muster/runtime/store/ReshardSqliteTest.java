package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.journal.SystemStore;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.runtime.Node;
import dev.muster.sharding.bridge.startup.ShardCountChange;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class ReshardSqliteTest extends ReshardContract {
    @TempDir
    private Path data;

    @Override
    Node.Builder stored(Node.Builder node) {
        return node.data(data);
    }

    @Override
    List<String> storeOptions() {
        return List.of("--data", data.toString());
    }

    @Test
    void invalid_arguments_are_rejected_without_creating_a_store() {
        assertThatThrownBy(() -> reshard("home")).hasMessageStartingWith("usage: muster ctl reshard");
        assertThatThrownBy(() -> reshard("home", "many")).hasMessageStartingWith("cannot use 'many'");
        assertThatThrownBy(() -> reshard("home", "8", "--apply")).hasMessageStartingWith("there is no journal");
        assertThat(data).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void the_store_changes_only_with_apply_a_known_cluster_and_a_valid_number() {
        Household household = storeEntityWork(5, 4);

        StoreCommandResult dryRun = reshard("home", "8");

        assertThat(dryRun.exitCode()).isEqualTo(1);
        assertThat(dryRun.text())
                .containsPattern("Alarm +4 +5 +0")
                .containsPattern("Lamp +4 +0 +5")
                .contains("Nothing was changed");
        assertThatThrownBy(() -> reshard("hone", "8", "--apply"))
                .hasMessageContaining("only for home; check the spelling");
        assertThatThrownBy(() -> reshard("home", "0", "--apply")).hasMessageContaining("between 1 and 4096, was 0");
        assertThatThrownBy(() -> reshard("home", "4097", "--apply")).hasMessageContaining("between 1 and 4096");
        assertThat(reshard("home", "4", "--apply").text()).contains("already has 4 shards");
        assertThatThrownBy(() -> household.declareEntities(node(8)).start().close())
                .hasMessageContaining("stop all nodes and run: muster ctl reshard home 8 --apply");
        assertEntityWorkRuns(household, 4);
    }

    @Test
    @Tag("slow")
    void the_types_of_another_cluster_in_the_store_are_left_alone() {
        Household neighbor = new Household(0);
        Node.named("street")
                .data(data)
                .shards(2)
                .entity(Household.Nap.class, () -> new Household.Nap(neighbor))
                .start()
                .close();
        storeEntityWork(5, 4);

        assertThatThrownBy(() -> reshard("home", "8", "--types", "Nap", "--apply"))
                .hasMessage("the type Nap belongs to the cluster street");
        reshard("home", "8", "--apply");

        assertThat(reshard("street", "2").text()).contains("already has 2 shards");
    }

    @Test
    @Tag("slow")
    void a_refused_run_keeps_the_number_that_another_run_has_stored_meanwhile() {
        storeEntityWork(5, 4);
        try (Node neighbor = Node.named("street")
                .data(data)
                .entity(Household.Nap.class, () -> new Household.Nap(new Household(0)))
                .start()) {
            ShardCountChange refused = newChange(neighbor, 16);
            newChange(neighbor, 8).apply(() -> {});
            AtomicInteger checks = new AtomicInteger();

            assertThatThrownBy(() -> refused.apply(() -> {
                        if (checks.incrementAndGet() == 2) {
                            throw new IllegalStateException("a node has started");
                        }
                    }))
                    .hasMessage("a node has started");

            assertThat(newChange(neighbor, 8).isComplete()).isTrue();
        }
    }

    /** Borrows a node's access to the store, so that the test controls the steps of a run. */
    private static ShardCountChange newChange(Node node, int shards) {
        ActorSystem system = node.system().classicSystem();
        return new ShardCountChange(
                system,
                () -> StoreReaders.openView(system),
                SystemStore.of(system),
                "home",
                List.of(),
                shards,
                Map.of());
    }

    @Test
    @Tag("slow")
    void types_without_recorded_settings_are_converted_if_they_are_named() throws SQLException {
        Household household = storeEntityWork(20, 1000);
        try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
                Statement statement = file.createStatement()) {
            statement.executeUpdate("DELETE FROM state WHERE persistence_id LIKE 'muster %'");
        }

        assertThatThrownBy(() -> reshard("home", "7", "--apply")).hasMessageContaining("an earlier version of Muster");

        assertThat(reshard("home", "7", "--types", "Alarm,Lamp", "--apply").text())
                .containsPattern("Alarm +unknown +20 +0");
        assertEntityWorkRuns(household, 7);
    }
}
