package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.FenceContract;

class PostgresqlFenceTest extends FenceContract {
    @Override
    protected Config journal() {
        return TestPostgresql.shared();
    }
}
