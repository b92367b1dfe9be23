package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.SnapshotStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class PostgresqlSnapshotStoreTest extends SnapshotStoreContract {
    @Override
    protected Config snapshotStore() {
        return TestPostgresql.shared();
    }
}
