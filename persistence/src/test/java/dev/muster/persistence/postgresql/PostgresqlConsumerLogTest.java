package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.persistence.ConsumerLogContract;
import dev.muster.persistence.store.DatabaseStore;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("extended")
class PostgresqlConsumerLogTest extends ConsumerLogContract {

    @Override
    protected Config config() {
        return TestPostgresql.shared();
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return PostgresqlStore.of(system);
    }
}
