package dev.muster.artefacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs with only the class path that this artifact provides, which has no store driver. */
@Tag("real-time")
@Tag("extended")
class NoDriverTest {
    @TempDir
    private Path folder;

    public static final class Echo extends Entity<Echo> {
        public sealed interface Command<R> extends Request<Echo, R> permits Say {}

        public record Say(String word) implements Command<String> {}

        public Echo() {
            on(Say.class, say -> reply(say.word()));
        }
    }

    @Test
    void nodes_that_store_nothing_form_a_cluster_and_serve() throws Exception {
        try (Node first = echoes().web(0).start();
                Node second = echoes().seeds(first.self().node().address()).start();
                InputStream metrics =
                        first.webAddress().resolve("/metrics").toURL().openStream()) {
            second.counters().get("clicks").increment();

            assertThat(second.entity(Echo.class, "e").await(new Echo.Say("hello")))
                    .isEqualTo("hello");
            assertThat(first.membership().members()).hasSize(2);
            assertThat(new String(metrics.readAllBytes(), StandardCharsets.UTF_8))
                    .contains("muster_lease_seconds");
        }
    }

    @Test
    void a_node_that_needs_a_store_names_the_missing_artifact_and_leaves_nothing_behind() {
        assertThatThrownBy(() -> echoes().coordination().start())
                .isInstanceOf(StartFailure.class)
                .hasMessage("this node needs a store, and muster.store is sqlite, whose driver is not on the "
                        + "class path; add the dependency dev.muster:muster-sqlite");
        assertThatThrownBy(() -> echoes().durableKeys("*")
                        .cassandra("dc1", "127.0.0.1:9042")
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageEndingWith("add the dependency dev.muster:muster-cassandra");
        assertThat(folder).isEmptyDirectory();
    }

    private Node.Builder echoes() {
        return Node.named("demo").data(folder.resolve("data")).entity(Echo.class, Echo::new);
    }
}
