package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.StoreReaderContract;
import dev.muster.persistence.store.DatabaseStore;
import java.time.Instant;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class CassandraStoreReaderTest extends StoreReaderContract {
    private final String unfencedType = "Unfenced" + System.currentTimeMillis();

    @Override
    protected Config config() {
        return TestCassandra.keyspaceOfSmallPartitions("reader")
                .withValue(
                        "muster.persistence.cassandra.stale-writes-found-at-recovery",
                        ConfigValueFactory.fromIterable(List.of(unfencedType)));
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

    @Test
    void lists_journals_whose_writes_skip_the_ownership_check() {
        assertListsOnlyJournalsWithData(unfencedType);
    }
}
