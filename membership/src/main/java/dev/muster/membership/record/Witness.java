package dev.muster.membership.record;

import java.util.concurrent.CompletionStage;

/**
 * A durable store, shared by all nodes of a cluster, that acts as a tiebreaker. It holds one {@link ClusterRecord} for
 * the cluster name and updates it by compare-and-set. A restarted node reads the record to find out whether its cluster
 * may still be running. When a partition splits the cluster into equal halves, the record decides which half survives.
 *
 * <p>Implementations must be thread safe and must not block.
 */
public interface Witness {
    /**
     * Reads the current record. The result reflects every write that has been acknowledged, and no write that could
     * still be rolled back.
     *
     * @return a stage with the record, which is {@link ClusterRecord#NONE} if none was ever written and
     *     {@link ClusterRecord#UNKEPT} if the store cannot hold one. The stage fails if the store does not respond
     */
    CompletionStage<ClusterRecord> read();

    /**
     * Atomically writes {@code next} if the revision of the stored record is exactly one less than that of
     * {@code next}. A store whose record can expire also accepts any revision while it has no record.
     *
     * @param next the new record, usually created with {@link ClusterRecord#next}
     * @return a stage with the record that is stored afterward, which is {@code next} if the write succeeded. If the
     *     stage fails, the outcome is unknown: the write may have been applied, or may still be applied later
     */
    CompletionStage<ClusterRecord> replace(ClusterRecord next);
}
