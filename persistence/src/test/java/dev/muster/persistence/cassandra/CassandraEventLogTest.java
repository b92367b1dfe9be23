package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.EventLogContract;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraEventLogTest extends EventLogContract {
    @Override
    protected Config journal() {
        return TestCassandra.keyspaceOfSmallPartitions("eventlog");
    }
}
