package dev.muster.membership;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a {@link Witness} keeps for a cluster's name: which cluster is the present one, and who counts in it.
 *
 * @param revision how often the record was written; 0 if it never was, -1 if it cannot be
 * @param clusterId the id of the present cluster; 0 if there never was one
 * @param voters the members of which more than half must agree; nobody once all have left
 * @param out the last runs that were members and never will be again, the oldest first
 */
public record ClusterRecord(long revision, long clusterId, SortedSet<NodeId> voters, List<NodeId> out) {
    /** The most voters. */
    public static final int MOST_VOTERS = 1_000;

    /** The most runs that are remembered as out. */
    public static final int MOST_OUT = 500;

    /** Nobody has written yet. */
    public static final ClusterRecord NONE = new ClusterRecord(0, 0, Collections.emptySortedSet(), List.of());

    /** The store has no place for a record, as when an earlier release made its tables; then there is no witness. */
    public static final ClusterRecord UNKEPT = new ClusterRecord(-1, 0, Collections.emptySortedSet(), List.of());

    /** Checks the numbers and copies the nodes. */
    public ClusterRecord {
        if (revision < -1) {
            throw new IllegalArgumentException("revision must be at least -1, was " + revision);
        }
        if (voters.size() > MOST_VOTERS || out.size() > MOST_OUT) {
            throw new IllegalArgumentException("voters must have at most 1000 entries and out at most 500, had "
                    + voters.size() + " and " + out.size());
        }
        voters = Collections.unmodifiableSortedSet(new TreeSet<>(voters));
        out = List.copyOf(out);
    }

    /** The same once nobody of the cluster is left: any other may take its place. */
    public ClusterRecord without() {
        return new ClusterRecord(revision, 0, Collections.emptySortedSet(), List.of());
    }

    /** What is written in place of this; of too many who are out the oldest are forgotten. */
    public ClusterRecord next(long nextClusterId, SortedSet<NodeId> nextVoters, List<NodeId> nextOut) {
        List<NodeId> retained = nextOut.subList(Math.max(0, nextOut.size() - MOST_OUT), nextOut.size());
        return new ClusterRecord(revision + 1, nextClusterId, nextVoters, retained);
    }
}
