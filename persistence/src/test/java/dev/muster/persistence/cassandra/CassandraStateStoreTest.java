package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.StateStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class CassandraStateStoreTest extends StateStoreContract {
    @Override
    protected Config stateStore() {
        return TestCassandra.keyspace("statestore");
    }
}
