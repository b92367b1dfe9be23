package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Element;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("chaos")
@ClusterTest(nodes = 3)
class ReplicatedDataIT {
    @Test
    void counters_sets_and_registers_converge_on_all_nodes(Cluster cluster) {
        cluster.awaitAllUp();
        for (ClusterNode node : cluster.nodes()) {
            String name = node.name();
            node.run(member -> {
                member.counters().get("clicks").add(10);
                member.counters().get("clicks").add(-1);
                member.sets().get("tags", Element.strings()).add(name);
                member.registers().get("title", Element.strings()).set("by " + name);
            });
        }

        cluster.awaitOnAll(
                "the counter is 27", node -> node.counters().get("clicks").value() == 27);
        cluster.awaitOnAll("the set holds all", node -> tagsAre(node, Set.of("n1", "n2", "n3")));
        cluster.node("n2")
                .run(node -> node.sets().get("tags", Element.strings()).remove("n1"));
        cluster.awaitOnAll("the removed element is gone", node -> tagsAre(node, Set.of("n2", "n3")));
        cluster.node("n3")
                .run(node -> node.registers().get("title", Element.strings()).set("final"));
        cluster.awaitOnAll(
                "the register holds the last value",
                node -> node.registers().get("title", Element.strings()).value().equals(Optional.of("final")));
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(node.<Long>call(
                                member -> member.counters().get("clicks").value()))
                        .isEqualTo(27));
    }

    private static boolean tagsAre(Node node, Set<String> expected) {
        return node.sets().get("tags", Element.strings()).values().equals(expected);
    }
}
