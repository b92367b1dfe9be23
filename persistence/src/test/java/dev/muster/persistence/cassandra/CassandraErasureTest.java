package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.ErasureContract;
import dev.muster.persistence.store.DatabaseStore;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraErasureTest extends ErasureContract {

    @Override
    protected Config config() {
        return TestCassandra.keyspace("erasure");
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return CassandraKeyspaceStore.of(system);
    }
}
