package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.StoreReaderContract;
import dev.muster.persistence.store.DatabaseStore;
import java.time.Instant;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraStoreReaderTest extends StoreReaderContract {
    @Override
    protected Config config() {
        return TestCassandra.keyspaceOfSmallPartitions("reader");
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return CassandraKeyspaceStore.of(system);
    }

    @Override
    protected boolean isSorted() {
        return false;
    }

    /** The event index has a resolution of one second. */
    @Override
    protected Instant nextOffsetBoundary() {
        return Instant.ofEpochSecond(Instant.now().getEpochSecond() + 2);
    }
}
