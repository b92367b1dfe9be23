package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.EventLogContract;

class PostgresqlEventLogTest extends EventLogContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
