package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.WitnessContract;
import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class CassandraWitnessTest extends WitnessContract {
    @Override
    protected Config plugins() {
        return TestCassandra.keyspace("witness");
    }

    @Override
    protected Witness witness(ActorSystem system, String clusterName) {
        return CassandraStore.witness(system, clusterName);
    }

    @Test
    void a_keyspace_of_an_earlier_release_stores_no_cluster_record() {
        Config config = TestCassandra.keyspace("earlier").withFallback(ConfigFactory.load());
        try (CqlSession session =
                DriverSessions.open(config.getConfig(DriverSettings.ROOT)).join()) {
            session.execute(SimpleStatement.newInstance("DROP TABLE IF EXISTS earlier.cluster_record")
                    .setTimeout(Duration.ofMinutes(1)));
        }
        ActorSystem system = ActorSystem.create("muster", config);

        assertThat(witness(system, "any").read())
                .succeedsWithin(Duration.ofMinutes(1))
                .isEqualTo(ClusterRecord.UNKEPT);

        TestKit.shutdownActorSystem(system);
    }
}
