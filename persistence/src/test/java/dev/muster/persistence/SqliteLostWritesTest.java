package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.sqlite.SqliteConfig;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class SqliteLostWritesTest extends LostWritesContract {
    @TempDir
    Path folder;

    @Test
    void a_hole_left_by_a_rescue_raises_no_fault() throws SQLException {
        ActorSystem node = node("");
        writerOf(node, 5);
        execute("UPDATE event SET previous = (SELECT ordinal FROM event WHERE sequence_nr = 1) WHERE sequence_nr = 4");
        execute("DELETE FROM event WHERE sequence_nr IN (2, 3)");

        assertThat(replay(node, 1)).containsExactly(1L, 4L, 5L);
        assertThat(StoreHealth.of(node).faults()).isEmpty();
    }

    @Override
    Config store() {
        return SqliteConfig.on(folder.resolve("journal.db"));
    }

    @Override
    void rollEventsBackTo(long sequenceNr) throws SQLException {
        execute("DELETE FROM event WHERE sequence_nr > " + sequenceNr);
        execute("UPDATE entity SET last_ordinal = (SELECT max(ordinal) FROM event), last_sequence_nr = " + sequenceNr);
    }

    @Override
    void rollStateBackTo(long revision) throws SQLException {
        execute("UPDATE state SET revision = " + revision);
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + folder.resolve("journal.db"));
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
