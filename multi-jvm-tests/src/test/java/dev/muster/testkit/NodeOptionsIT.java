package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class NodeOptionsIT {
    static final class CountingStarts implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder builder) {
            builder.onReady(
                    node -> Probe.push(node.entity(Counter.class, "starts").await(new Counter.Add(1))));
        }
    }

    @Test
    @ClusterTest(nodes = 1, entities = Counter.class, profile = Profile.LAN, setup = CountingStarts.class)
    void a_node_has_the_chosen_profile_and_runs_its_ready_callback(Cluster cluster) {
        ClusterEvent pushed =
                cluster.awaitEvent("the callback has run", Cluster.PATIENCE, event -> event.is(Long.class));
        Profile profile = cluster.node("n1").call(node -> node.settings().profile());

        assertThat(pushed.as(Long.class)).contains(1L);
        assertThat(profile).isEqualTo(Profile.LAN);
    }
}
