package dev.muster.sharding.entity;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EvictionOrder;
import dev.muster.sharding.PassivationSettings;
import dev.muster.sharding.Remember;

/**
 * How long and how many entities may stay.
 *
 * @param idleNanos how long without a request; {@link Long#MAX_VALUE} for ever
 * @param capacity how many at a time
 * @param order which ones go first when there are more
 * @param halfLifeNanos after which time a use counts half, for {@link EvictionOrder#LEAST_FREQUENTLY_USED}
 */
public record PassivationLimits(long idleNanos, int capacity, EvictionOrder order, long halfLifeNanos) {

    /** What the settings of an entity type ask for. Entities that are remembered live by their timers, so none has to leave. */
    public static PassivationLimits of(EntitySettings settings) {
        PassivationSettings passivation = settings.passivation();
        long idleTimeoutNanos = passivation.after().toNanos();
        return settings.remember() == Remember.ENTITIES
                ? new PassivationLimits(Long.MAX_VALUE, Integer.MAX_VALUE, passivation.order(), idleTimeoutNanos / 4)
                : new PassivationLimits(
                        idleTimeoutNanos, passivation.capacity(), passivation.order(), idleTimeoutNanos / 4);
    }
}
