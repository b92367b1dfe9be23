package dev.muster.crdt.keyspace;

import dev.muster.crdt.causal.CausalContext;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Replicas that have departed and of which all members have seen the same, so that nobody can learn more of them. Whoever was a
 * member then, or has become level with one since, need not be asked whether it has seen theirs.
 *
 * @param replicas their uids
 */
public record SettledReplicas(SortedSet<Long> replicas) {
    /** Copies the set. */
    public SettledReplicas {
        replicas = Collections.unmodifiableSortedSet(new TreeSet<>(replicas));
    }

    /** What of the wanted writes is missing in those that were seen. Gaps in what settled replicas wrote are there for good. */
    public CausalContext missingDots(CausalContext required, CausalContext seen) {
        CausalContext missing = required.subtract(seen);
        return missing.isEmpty()
                ? missing
                : missing.subtract(seen.subtract(seen.without(replicas)).filled());
    }
}
