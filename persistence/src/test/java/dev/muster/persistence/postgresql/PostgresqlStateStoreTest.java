package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.StateStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("extended")
class PostgresqlStateStoreTest extends StateStoreContract {
    @Override
    protected Config stateStore() {
        return TestPostgresql.shared();
    }
}
