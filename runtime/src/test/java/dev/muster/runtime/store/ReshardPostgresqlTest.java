package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ReshardPostgresqlTest extends ReshardContract {
    private String url;

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        url = PostgresqlServer.shared().createDatabase();
    }

    @Override
    Node.Builder stored(Node.Builder node) {
        return node.postgresql(url);
    }

    @Override
    List<String> storeOptions() {
        return List.of("--database", url);
    }

    @Test
    @Tag("slow")
    void a_cluster_without_a_record_of_its_members_needs_a_confirmation() {
        Household household = new Household(5);
        try (Node node = household
                .declareEntities(node(4))
                .settings(Map.of("muster.downing.strategy", "keep-oldest"))
                .start()) {
            household.storeEntityWork(node);
        }

        assertThatThrownBy(() -> reshard("home", "8", "--apply")).hasMessageContaining("add --they-are-stopped");

        reshard("home", "8", "--apply", "--they-are-stopped");
        assertEntityWorkRuns(household, 8);
    }

    @Test
    @Tag("slow")
    void a_running_cluster_that_no_longer_records_its_members_is_refused() {
        Household household = storeEntityWork(2, 4);
        Node node = household
                .declareEntities(node(4))
                .settings(Map.of("muster.downing.strategy", "keep-oldest"))
                .start();

        try {
            assertThatThrownBy(() -> reshard("home", "8", "--apply")).hasMessageContaining("add --they-are-stopped");
        } finally {
            node.close();
        }
    }

    @Test
    @Tag("slow")
    void a_cluster_that_records_its_members_again_needs_no_confirmation() {
        new Household(0)
                .declareEntities(node(4))
                .settings(Map.of("muster.downing.strategy", "keep-oldest"))
                .start()
                .close();
        storeEntityWork(2, 4);

        assertThat(reshard("home", "8", "--apply").text()).contains("now has 8 shards");
    }
}
