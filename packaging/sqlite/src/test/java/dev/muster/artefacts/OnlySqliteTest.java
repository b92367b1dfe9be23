package dev.muster.artefacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs with only the class path that this artifact provides. */
@Tag("real-time")
@Tag("extended")
class OnlySqliteTest {
    @Test
    void a_restarted_node_finds_the_stored_data(@TempDir Path data) {
        Node.Builder storing = Node.named("demo").data(data).coordination().durableKeys("*");
        try (Node node = storing.start()) {
            node.cells().get("colour", String.class).set("blue");
            node.counters().get("clicks").increment();
        }

        try (Node node = storing.start()) {
            assertThat(node.cells().get("colour", String.class).get()).contains("blue");
            assertThat(node.counters().get("clicks").value()).isEqualTo(1);
        }
    }

    @Test
    void a_node_configured_for_cassandra_names_the_missing_artifact() {
        Node.Builder storing = Node.named("demo").coordination().cassandra("dc1", "127.0.0.1:9042");

        assertThatThrownBy(storing::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageEndingWith("add the dependency dev.muster:muster-cassandra, or set muster.store to sqlite");
    }

    @Test
    void a_node_configured_for_postgresql_names_the_missing_artifact() {
        Node.Builder storing = Node.named("demo").coordination().postgresql("jdbc:postgresql://127.0.0.1:1/shop");

        assertThatThrownBy(storing::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageEndingWith("add the dependency dev.muster:muster-postgresql, or set muster.store to sqlite");
    }
}
