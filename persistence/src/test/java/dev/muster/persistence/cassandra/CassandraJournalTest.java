package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.JournalContract;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraJournalTest extends JournalContract {
    @Override
    protected Config journal() {
        return TestCassandra.keyspace("journal");
    }
}
