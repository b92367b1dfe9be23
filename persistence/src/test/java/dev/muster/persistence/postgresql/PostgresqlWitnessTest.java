package dev.muster.persistence.postgresql;

import com.typesafe.config.Config;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.WitnessContract;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
class PostgresqlWitnessTest extends WitnessContract {
    @Override
    protected Config plugins() {
        return TestPostgresql.shared();
    }

    @Override
    protected Witness witness(ActorSystem system, String clusterName) {
        return PostgresqlStore.of(system).witness(clusterName);
    }
}
