package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.JournalContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class PostgresqlJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
