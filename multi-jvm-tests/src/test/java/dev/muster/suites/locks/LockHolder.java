package dev.muster.suites.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;

/** A node that holds the lock "bills" and leads, while all other nodes are candidates. */
public record LockHolder(Cluster cluster, ClusterNode node, long token, long term) {
    public static LockHolder holdAndLead(Cluster cluster, ClusterNode holder) {
        cluster.awaitAllUp();
        holder.run(CoordinationSetup::lead);
        cluster.await("it leads", Cluster.PATIENCE, () -> holder.call(node -> CoordinationSetup.hasSubject()));
        cluster.nodes().stream().filter(other -> other != holder).forEach(other -> other.run(CoordinationSetup::lead));
        long term = holder.call(node -> CoordinationSetup.term().token());
        return new LockHolder(cluster, holder, acquire(holder), term);
    }

    static long acquire(ClusterNode on) {
        return on.call(node -> CoordinationSetup.acquire(node, "bills", Cluster.PATIENCE));
    }

    /** Asserts that {@code next} gets the lock and exactly one other node leads, both with higher tokens. */
    public void requireSucceeded(ClusterNode next) {
        assertThat(acquire(next)).isGreaterThan(token);
        long former = term;
        cluster.await(
                "one of the others leads",
                Cluster.PATIENCE,
                () -> cluster.nodes().stream()
                                .filter(other -> other != node
                                        && other.call(member -> CoordinationSetup.hasSubject()
                                                && CoordinationSetup.term().token() > former))
                                .count()
                        == 1);
    }
}
