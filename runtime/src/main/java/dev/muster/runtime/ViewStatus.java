package dev.muster.runtime;

import java.time.Instant;
import java.util.List;

/**
 * The status of a {@link View}, which is the same on all nodes that declare it.
 *
 * @param isReady whether the view has been built, so that it answers queries
 * @param failedEntities the number of entities whose row could not be computed. Muster retries each of them at least
 *     once a minute, and when it changes
 * @param failures the first 100 of them, by id
 */
public record ViewStatus(boolean isReady, long failedEntities, List<Failure> failures) {
    /**
     * An entity whose row could not be computed. It has no row if the view's function has failed, and keeps its last
     * row if its state could not be read.
     *
     * @param entityId the entity's id
     * @param since the time of the first failure
     * @param reason the last failure
     */
    public record Failure(String entityId, Instant since, String reason) {}

    /** Copies the failures. */
    public ViewStatus {
        failures = List.copyOf(failures);
    }
}
