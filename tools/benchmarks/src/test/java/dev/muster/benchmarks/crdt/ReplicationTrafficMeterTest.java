package dev.muster.benchmarks.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.replication.Envelope;
import dev.muster.crdt.replication.ReplicationMessage;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorPaths;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.cluster.ddata.Replicator;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Vector$;

class ReplicationTrafficMeterTest {
    private static final Object PEKKO_MESSAGE =
            new ActorSelectionMessage(Replicator.getReplicaCount(), Vector$.MODULE$.empty(), false);

    @Test
    void counts_messages_of_musters_replicator() {
        Envelope ack = new Envelope(1, 2, new ReplicationMessage.Ack(3));

        assertThat(ReplicationTrafficMeter.isReplicationMessage(ack, null)).isTrue();
    }

    @Test
    void counts_messages_that_pekkos_replicator_sends_through_a_selection() {
        ActorPath sender = ActorPaths.fromString("pekko://bench/system/ddataReplicator");

        assertThat(ReplicationTrafficMeter.isReplicationMessage(PEKKO_MESSAGE, sender))
                .isTrue();
    }

    @Test
    void ignores_the_replicator_of_pekkos_receptionist() {
        ActorPath sender = ActorPaths.fromString("pekko://bench/system/clusterReceptionist/replicator");

        assertThat(ReplicationTrafficMeter.isReplicationMessage(PEKKO_MESSAGE, sender))
                .isFalse();
    }
}
