package dev.muster.sharding;

import org.jspecify.annotations.Nullable;

/**
 * Makes a stored call through a blocking client; see {@link Entity#onCallBlocking}. It runs on a thread for blocking calls,
 * not on the entity's thread.
 *
 * @param <Q> the call's record
 * @param <R> the type of the result, which the entity's {@link Entity#onReply} handler receives
 */
@FunctionalInterface
public interface BlockingCall<Q, R> {
    /**
     * Makes one attempt at the call.
     *
     * @param idempotencyKey a key that is the same for every attempt at this call and different for every other call;
     *     forward it to the service so that it can detect duplicates
     * @return the result, or null if there is none
     * @throws RequestRejected if the service rejected the call and did nothing
     * @throws Exception if the attempt failed, so that the call has to be retried
     */
    @Nullable
    R call(Q call, String idempotencyKey) throws Exception;
}
