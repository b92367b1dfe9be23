package dev.muster.sharding;

import org.jspecify.annotations.Nullable;

/**
 * A blocking call to an external service, which a workflow step makes with {@link Workflow#callBlocking}. It runs on a
 * thread for blocking calls, not on the workflow's thread.
 *
 * @param <R> the type of the result, which {@link WorkflowStep#keep} receives
 */
@FunctionalInterface
public interface BlockingService<R> {
    /**
     * Makes one attempt at the call.
     *
     * @param idempotencyKey a key that is the same for every attempt at this call and different for every other call;
     *     forward it to the service so that it can detect duplicates
     * @return the result, or null if there is none
     * @throws RequestRejected if the service rejected the call and did nothing; the workflow then compensates its
     *     earlier steps
     * @throws Exception if the attempt failed and its outcome is unknown; the workflow then retries it
     */
    @Nullable
    R call(String idempotencyKey) throws Exception;
}
