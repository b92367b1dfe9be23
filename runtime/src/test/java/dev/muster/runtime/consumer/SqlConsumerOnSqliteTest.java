package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class SqlConsumerOnSqliteTest extends SqlConsumerContract {
    @TempDir
    private Path folder;

    @Override
    String newDatabase() {
        return "jdbc:sqlite:" + folder.resolve("views.db") + "?busy_timeout=60000&synchronous=OFF";
    }

    @Override
    void loseTransaction(Connection connection) {
        assertThatThrownBy(() -> execute(connection, "INSERT OR ROLLBACK INTO written VALUES (0), (0)"))
                .isInstanceOf(SQLException.class);
    }
}
