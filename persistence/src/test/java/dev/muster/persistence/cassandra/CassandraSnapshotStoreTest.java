package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.SnapshotStoreContract;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraSnapshotStoreTest extends SnapshotStoreContract {
    @Override
    protected Config snapshotStore() {
        return TestCassandra.keyspace("snapshotstore");
    }
}
