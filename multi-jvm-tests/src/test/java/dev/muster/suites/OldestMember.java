package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Member;

/** Finds the oldest member, which runs the shard coordinators. */
final class OldestMember {
    private OldestMember() {}

    static ClusterNode of(Cluster cluster) {
        String address = cluster.node("n1").call(OldestMember::address);
        return cluster.nodes().stream()
                .filter(node -> node.address().equals(address))
                .findFirst()
                .orElseThrow();
    }

    private static String address(Node node) {
        Iterable<Member> members =
                org.apache.pekko.cluster.Cluster.get(node.system()).state().getMembers();
        Address oldest = StreamSupport.stream(members.spliterator(), false)
                .min(Member.ageOrdering())
                .orElseThrow()
                .address();
        return oldest.getHost().orElseThrow() + ":" + oldest.getPort().orElseThrow();
    }
}
