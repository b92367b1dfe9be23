package dev.muster.persistence;

import com.typesafe.config.Config;
import dev.muster.persistence.postgresql.TestPostgresql;
import dev.muster.postgresql.PostgresqlServer;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("extended")
class PostgresqlLostWritesTest extends LostWritesContract {
    @Override
    Config store() {
        return TestPostgresql.shared();
    }

    @Override
    void rollEventsBackTo(long sequenceNr) {
        execute("WITH rolled AS (UPDATE muster.entity SET last_nr = " + sequenceNr + " WHERE id = '" + id
                + "' RETURNING key) DELETE FROM muster.event WHERE key IN (TABLE rolled) AND nr > " + sequenceNr);
    }

    @Override
    void rollStateBackTo(long revision) {
        execute("UPDATE muster.state SET revision = " + revision + " WHERE id = '" + id + "'");
    }

    private static void execute(String sql) {
        TestPostgresql.server().execute(PostgresqlServer.databaseOf(TestPostgresql.sharedUrl()), sql);
    }
}
