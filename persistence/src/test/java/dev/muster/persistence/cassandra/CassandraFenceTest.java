package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.FenceContract;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class CassandraFenceTest extends FenceContract {
    @Override
    protected Config journal() {
        return TestCassandra.keyspaceOfSmallPartitions("fence");
    }
}
