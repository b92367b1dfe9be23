package dev.muster.membership.record;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A witness whose store shows more about a cluster than its record does. */
public interface ActivityWitness extends Witness {
    /**
     * Returns whether a node that does not answer a {@link RecordChallenge}, possibly a voter of {@code record}, is
     * using the store. False proves nothing.
     *
     * @param mayShareLocks whether this node's lock file is older than the recorded cluster, unlike in a new container
     */
    CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks);

    /**
     * Returns whether the store has discarded the record of a stopped cluster, and has been shared by several nodes.
     */
    default CompletionStage<Boolean> hasRecordExpired() {
        return CompletableFuture.completedFuture(false);
    }
}
