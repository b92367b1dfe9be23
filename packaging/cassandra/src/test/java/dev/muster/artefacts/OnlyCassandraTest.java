package dev.muster.artefacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs with only the class path that this artifact provides. */
@Tag("real-time")
@Tag("extended")
class OnlyCassandraTest {
    @Test
    void a_node_stores_states_and_events_in_cassandra() throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(reason -> abort(reason));
        Node.Builder storing = Node.named("demo")
                .cassandra(
                        CassandraServer.DATACENTER,
                        SharedCassandraServer.findOrStart().address())
                .settings(Map.of(
                        "muster.persistence.cassandra.keyspace",
                        "only_" + System.currentTimeMillis(),
                        "muster.persistence.cassandra.schema",
                        "created"))
                .coordination()
                .durableKeys("visits");
        try (Node writer = storing.start()) {
            writer.counters().get("visits").increment();
            writer.cells().get("answer", Long.class).set(42L);
        }

        try (Node reader = storing.start()) {
            assertThat(reader.counters().get("visits").value()).isEqualTo(1);
            assertThat(reader.cells().get("answer", Long.class).get()).contains(42L);
        }
    }

    @Test
    void a_node_with_the_default_store_fails_and_names_both_remedies() {
        assertThatThrownBy(() -> Node.named("demo").coordination().start())
                .isInstanceOf(StartFailure.class)
                .hasMessageEndingWith("add the dependency dev.muster:muster-sqlite, or set muster.store to cassandra");
    }
}
