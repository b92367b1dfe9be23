package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.FenceContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class PostgresqlFenceTest extends FenceContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
