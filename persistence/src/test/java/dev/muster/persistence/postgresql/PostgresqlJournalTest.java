package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.JournalContract;

class PostgresqlJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
