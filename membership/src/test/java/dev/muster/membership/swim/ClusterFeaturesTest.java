package dev.muster.membership.swim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterFeaturesTest {
    private final PlainNodes nodes = new PlainNodes();

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void no_feature_is_supported_before_the_node_is_a_member() {
        ActorSystem node = nodes.start(advertising("a"));
        assertThat(isSupported(node, "a")).isFalse();

        join(node, node);

        nodes.await(() -> isSupported(node, "a"));
    }

    @Test
    void a_feature_is_supported_once_the_last_member_without_it_has_left() {
        ActorSystem newer = nodes.start(advertising("a", "b"));
        ActorSystem older = nodes.start(advertising("a"));
        join(older, older);
        join(newer, older);
        nodes.await(() -> PlainNodes.upMembers(newer) == 2 && isSupported(newer, "a") && isSupported(older, "a"));
        assertThat(isSupported(newer, "b")).isFalse();
        assertThat(isSupported(older, "b")).isFalse();

        Cluster.get(older).leave(Cluster.get(older).selfAddress());

        nodes.await(() -> isSupported(newer, "b"));
    }

    @Test
    void a_member_that_is_still_joining_counts() {
        String neverUp = "pekko.cluster.min-nr-of-members = 3\n";
        ActorSystem newer = nodes.start(neverUp + advertising("a"));
        ActorSystem older = nodes.start(neverUp + advertising());
        join(newer, newer);
        nodes.await(() -> isSupported(newer, "a"));

        join(older, newer);

        nodes.await(() -> PlainNodes.members(newer).size() == 2);
        assertThat(PlainNodes.members(newer)).allMatch(member -> member.status().equals(MemberStatus.joining()));
        assertThat(isSupported(newer, "a")).isFalse();
    }

    private static void join(ActorSystem node, ActorSystem through) {
        Cluster.get(node).join(Cluster.get(through).selfAddress());
    }

    private static boolean isSupported(ActorSystem node, String feature) {
        return ClusterFeatures.of(node).isSupportedByAll(feature);
    }

    private static String advertising(String... features) {
        return ClusterFeatures.toRoles(List.of(features)).stream()
                .map(role -> '"' + role + '"')
                .collect(Collectors.joining(", ", PlainNodes.ADOPTED + "pekko.cluster.roles = [", "]\n"));
    }
}
