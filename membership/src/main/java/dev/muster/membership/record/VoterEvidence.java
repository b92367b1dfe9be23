package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import java.util.Collections;
import java.util.SortedSet;

/**
 * What a starting node has observed about the nodes in a cluster record.
 *
 * @param exited the nodes whose file locks prove that they have exited
 * @param refusing the voters that have a local address whose port is closed. This is only a hint, because another
 *     container can have the same address
 * @param showsLife whether file locks or the store show that the cluster is running
 * @param hasRecordExpired whether there is no record because the store has discarded that of a stopped cluster
 */
public record VoterEvidence(
        SortedSet<NodeId> exited, SortedSet<NodeId> refusing, boolean showsLife, boolean hasRecordExpired) {
    public static VoterEvidence ofExited(SortedSet<NodeId> exited) {
        return new VoterEvidence(exited, Collections.emptySortedSet(), false, false);
    }
}
