package dev.muster.runtime.consumer;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class SqlConsumerOnMariaDbTest {
    private static MariaDbServer server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException, InterruptedException {
        server = new MariaDbServer(folder);
        server.start();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        server.stop();
    }

    @Nested
    class Utf8mb4 extends SqlConsumerContract {
        @Override
        String newDatabase() throws SQLException {
            return server.createDatabase("CHARACTER SET utf8mb4");
        }
    }

    @Nested
    class Utf8mb3 extends SqlConsumerContract {
        @Override
        String newDatabase() throws SQLException {
            return server.createDatabase("CHARACTER SET utf8mb3 COLLATE utf8mb3_unicode_ci");
        }
    }

    @Nested
    class Latin1 extends SqlConsumerContract {
        @Override
        String newDatabase() throws SQLException {
            return server.createDatabase("CHARACTER SET latin1");
        }
    }

    @Nested
    class Latin1WithoutStrictMode extends SqlConsumerContract {
        @Override
        String newDatabase() throws SQLException {
            return server.createDatabase("CHARACTER SET latin1")
                    + "&jdbcCompliantTruncation=false&useAffectedRows=true&sessionVariables=sql_mode=''";
        }
    }
}
