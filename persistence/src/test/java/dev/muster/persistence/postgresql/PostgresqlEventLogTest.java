package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.EventLogContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("extended")
class PostgresqlEventLogTest extends EventLogContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
