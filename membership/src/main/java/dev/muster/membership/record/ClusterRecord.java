package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extensions;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The record that a {@link Witness} stores for a cluster name. It identifies the current cluster of that name and the
 * members that count toward its quorum. Instances are immutable.
 *
 * @param revision the number of times the record has been written; 0 if it was never written, and -1 if the store
 *     cannot hold a record
 * @param clusterId the id of the current cluster, or 0 if there is none
 * @param voters the members of which a majority forms a quorum; empty once all members have left
 * @param out the most recent former members, oldest first; these nodes can never become members again
 * @param extensions the {@link RecordFlags}, and whatever a newer release has added. A witness stores them unchanged
 */
public record ClusterRecord(
        long revision, long clusterId, SortedSet<NodeId> voters, List<NodeId> out, Extensions extensions) {
    /** The maximum number of voters in a record. */
    public static final int MOST_VOTERS = 1_000;

    /** The maximum number of former members in {@link #out()}. */
    public static final int MOST_OUT = 500;

    /** Leaves room for the two other entries that the stored list can have, which earlier releases count too. */
    private static final int RETAINED_OUT = MOST_OUT - 2;

    /** The initial record, returned by a store to which no record has been written yet. */
    public static final ClusterRecord NONE = new ClusterRecord(0, 0, Collections.emptySortedSet(), List.of());

    /**
     * The placeholder returned by a store that cannot hold a record, for example because an earlier Muster version
     * created its tables. The cluster then runs without a witness.
     */
    public static final ClusterRecord UNKEPT = new ClusterRecord(-1, 0, Collections.emptySortedSet(), List.of());

    /**
     * Creates a record with copies of the given collections.
     *
     * @throws IllegalArgumentException if {@code revision} is less than -1, or if {@code voters} or {@code out} exceeds
     *     its maximum size
     */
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

    /** Creates a record without extensions. */
    public ClusterRecord(long revision, long clusterId, SortedSet<NodeId> voters, List<NodeId> out) {
        this(revision, clusterId, voters, out, Extensions.NONE);
    }

    public ClusterRecord withClusterId(long nextClusterId) {
        return new ClusterRecord(revision, nextClusterId, voters, out, extensions);
    }

    public ClusterRecord withExtensions(Extensions nextExtensions) {
        return new ClusterRecord(revision, clusterId, voters, out, nextExtensions);
    }

    /**
     * Returns a record with the same revision but no cluster id, voters or former members. It represents a cluster of
     * which no member is left, so that any other cluster may replace it.
     */
    public ClusterRecord without() {
        return new ClusterRecord(revision, 0, Collections.emptySortedSet(), List.of(), extensions);
    }

    /**
     * Returns the record with the next revision and the same extensions, to be passed to {@link Witness#replace}.
     *
     * @param nextClusterId the id of the cluster in the new record
     * @param nextVoters the voters in the new record
     * @param nextOut the former members, oldest first; only the last 498 are retained
     * @throws IllegalArgumentException if there are more than {@link #MOST_VOTERS} voters
     */
    public ClusterRecord next(long nextClusterId, SortedSet<NodeId> nextVoters, List<NodeId> nextOut) {
        List<NodeId> retained = nextOut.subList(Math.max(0, nextOut.size() - RETAINED_OUT), nextOut.size());
        return new ClusterRecord(revision + 1, nextClusterId, nextVoters, retained, extensions);
    }
}
