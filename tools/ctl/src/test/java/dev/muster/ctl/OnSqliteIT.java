package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.ctl.RestoredCommand;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class OnSqliteIT extends StoredEntitiesContract {
    @Override
    Node.Builder stored(Node.Builder node) {
        return node;
    }

    @Test
    void a_node_starts_from_a_backup_taken_by_a_running_node(@TempDir Path restored) throws IOException {
        CtlRun backup = run("journal", "backup", "--json");
        Files.copy(Path.of(backup.json().path("file").asText()), restored.resolve("journal.db"));
        RestoredCommand.run(List.of("--data", restored.toString()), Map.of());

        try (Node node = Shop.serve(Node.named("restored")
                        .settings(Map.of("muster.changed-settings", "muster.cluster-name"))
                        .port(0)
                        .data(restored))
                .start()) {
            assertThat(node.entity(Shop.Cart.class, "asleep").await(new Shop.Cart.Add("third")))
                    .isEqualTo(3);
        }
    }
}
