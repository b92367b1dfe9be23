package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.persistence.ConsumerLogContract;
import dev.muster.persistence.store.DatabaseStore;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class CassandraConsumerLogTest extends ConsumerLogContract {

    @Override
    protected Config config() {
        return TestCassandra.keyspace("consumerlog");
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return CassandraKeyspaceStore.of(system);
    }
}
