package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.ConnectionType;
import dev.muster.faults.FaultKind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests network faults between real nodes through the kit's public API. */
@Tag("extended")
class NetworkIT {
    @Tag("chaos")
    @ClusterTest(nodes = 3, faults = FaultKind.PARTITION)
    @EveryNetwork
    void an_isolated_node_is_downed_and_rejoins(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode third = cluster.node("n3");
        List<ClusterNode> majority = cluster.nodes("n1", "n2");

        FaultInForce isolation = cluster.network().isolate(third);

        assertThat(isolation).hasToString("partition n3|n1,n2");
        cluster.awaitUp(majority, Duration.ofSeconds(40));
        third.awaitTerminated(Duration.ofSeconds(40));
        isolation.heal();
        assertThat(cluster.network().inForce()).isEmpty();
        cluster.recover();
        cluster.awaitAllUp();
        assertThatThrownBy(() -> cluster.network().all().loss(0.5))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("FaultKind.LOSS");
    }

    @Tag("chaos")
    @ClusterTest(nodes = 2, faults = FaultKind.DEAD_CONNECTION)
    @EveryNetwork
    void the_message_and_the_control_connection_die_singly(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");

        assertThat(cluster.network().deadConnection(first, second, ConnectionType.MESSAGE))
                .isEqualTo(1);
        assertThat(cluster.network().deadConnection(second, first, ConnectionType.CONTROL))
                .isEqualTo(1);
    }

    @Tag("chaos")
    @ClusterTest(nodes = 3, faults = FaultKind.PROXY_RESTART)
    @EveryNetwork
    void a_node_whose_proxy_stays_down_is_removed_and_rejoins(Cluster cluster) {
        cluster.awaitAllUp();

        FaultInForce restart = cluster.network().proxyRestart(cluster.node("n3"));

        cluster.awaitUp(cluster.nodes("n1", "n2"), Duration.ofSeconds(40));
        restart.heal();
        cluster.recover();
    }

    @Test
    @Tag("smoke")
    @ClusterTest(nodes = 1)
    void without_declared_faults_there_is_no_network(Cluster cluster) {
        assertThatThrownBy(cluster::network)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Declare the faults that the test uses");
    }
}
