package dev.muster.membership.record;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.Witness;
import java.util.concurrent.CompletionStage;

/** A witness whose store shows signs of life of nodes that do not answer a {@link RecordChallenge}. */
public interface ActivityWitness extends Witness {
    /**
     * Returns whether such a node, possibly a voter of {@code record}, is using the store. False proves nothing.
     *
     * @param mayShareLocks whether this node's lock file is older than the recorded cluster, unlike in a new container
     */
    CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks);
}
