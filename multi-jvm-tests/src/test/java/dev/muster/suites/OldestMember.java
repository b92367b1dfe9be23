package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.util.function.Predicate;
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
        return hostAndPort(among(node, address -> true));
    }

    /** Returns the oldest of the members whose {@code host:port} matches. Runs in a node's JVM. */
    static Address among(Node node, Predicate<String> isCandidate) {
        Iterable<Member> members =
                org.apache.pekko.cluster.Cluster.get(node.system()).state().getMembers();
        return StreamSupport.stream(members.spliterator(), false)
                .filter(member -> isCandidate.test(hostAndPort(member.address())))
                .min(Member.ageOrdering())
                .orElseThrow()
                .address();
    }

    private static String hostAndPort(Address address) {
        return address.getHost().orElseThrow() + ":" + address.getPort().orElseThrow();
    }
}
