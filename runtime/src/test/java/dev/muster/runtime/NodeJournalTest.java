package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.health.Readiness;
import dev.muster.sharding.EntitySettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes whose journal file is a copy or has been moved. */
@Tag("real-time")
class NodeJournalTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    @Test
    @Tag("slow")
    void a_node_on_a_copy_of_the_journal_does_not_join() throws IOException, SQLException {
        Path here = folder.resolve("here");
        Path there = folder.resolve("there");
        try (Node seed = tallies(there).start()) {
            assertThat(add(seed)).isEqualTo(1);
            copy(there.resolve("journal.db"), Files.createDirectories(here).resolve("journal.db"));
            Node.Builder copying =
                    tallies(here).seeds(seed.self().node().address()).joinTimeout(PATIENCE);

            assertThatThrownBy(copying::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("keeps its events in the journal " + there + ", but this node in " + here
                            + ", and one of them is a copy of the other");
            assertThat(seed.membership().members()).hasSize(1);
            assertThat(add(seed)).isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void a_journal_removed_before_the_first_write_is_reported_and_not_recreated() throws IOException {
        Path data = folder.resolve("data");
        try (Node node = tallies(data).start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());

            Path away = Files.move(data, folder.resolve("away"));

            assertThat(node.readiness().faults())
                    .singleElement()
                    .returns("journal-writable", Readiness.Fault::check)
                    .extracting(Readiness.Fault::detail)
                    .asString()
                    .contains("was moved or deleted while this node is using it");
            assertThatThrownBy(() -> add(node)).hasStackTraceContaining("was moved or deleted");
            assertThat(data).doesNotExist();
            Files.move(away, data);
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            assertThat(add(node)).isEqualTo(1);
        }
    }

    private static long add(Node node) {
        return node.entity(Tally.class, "a").await(new Tally.Add(1));
    }

    private static void copy(Path journal, Path copy) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + journal);
                Statement statement = connection.createStatement()) {
            statement.execute("VACUUM INTO '" + copy + "'");
        }
    }

    private static Node.Builder tallies(Path data) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
        return Node.named("demo").data(data).entity(Tally.class, Tally::new, patient);
    }
}
