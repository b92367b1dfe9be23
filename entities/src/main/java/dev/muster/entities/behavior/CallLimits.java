package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.RateLimit;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The rate limits of the cluster, as stored calls use them. The module {@code workflows} implements it. Thread safe. */
public interface CallLimits {

    /**
     * A stored call that needs a permit.
     *
     * @param number its number in the entity's outbox
     * @param key its idempotency key, which identifies it in the limit's queue
     * @param sinceMillis decides its place in that queue
     */
    record WaitingCall(EntityName entity, long number, String key, long sinceMillis) {}

    /**
     * Asks for a permit.
     *
     * @param callback runs once, within a few seconds, on any thread. It gets a permit, or else the time after which the call
     *     should ask again unless the limit wakes it earlier
     */
    void acquire(RateLimit limit, WaitingCall call, BiConsumer<@Nullable CallPermit, Duration> callback);
}
