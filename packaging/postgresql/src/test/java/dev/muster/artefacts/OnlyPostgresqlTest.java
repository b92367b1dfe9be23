package dev.muster.artefacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs with only the class path that this artifact provides. */
@Tag("real-time")
@Tag("extended")
class OnlyPostgresqlTest {
    @Test
    void a_restarted_node_finds_the_stored_data() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        Node.Builder storing = Node.named("demo")
                .postgresql(PostgresqlServer.shared().url())
                .coordination()
                .durableKeys("*");
        try (Node node = storing.start()) {
            node.cells().get("color", String.class).set("blue");
            node.counters().get("clicks").increment();
        }

        try (Node node = storing.start()) {
            assertThat(node.cells().get("color", String.class).get()).contains("blue");
            assertThat(node.counters().get("clicks").value()).isEqualTo(1);
        }
    }

    @Test
    void a_node_with_the_default_store_names_the_missing_artifact() {
        assertThatThrownBy(Node.named("demo").coordination()::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageEndingWith("add the dependency dev.muster:muster-sqlite, or set muster.store to postgresql");
    }
}
