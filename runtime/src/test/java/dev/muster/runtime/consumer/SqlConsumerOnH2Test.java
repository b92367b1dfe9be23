package dev.muster.runtime.consumer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("extended")
class SqlConsumerOnH2Test extends SqlConsumerContract {
    @Override
    String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000";
    }

    @AfterEach
    void dropDatabase() throws SQLException {
        try (Connection connection = connect()) {
            execute(connection, "SHUTDOWN");
        }
    }
}
