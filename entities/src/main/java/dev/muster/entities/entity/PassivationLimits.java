package dev.muster.entities.entity;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EvictionOrder;
import dev.muster.sharding.PassivationSettings;
import dev.muster.sharding.Remember;

/**
 * The limits that {@link PassivationPolicy} enforces for one entity type on one node.
 *
 * @param idleNanos the idle timeout; {@link Long#MAX_VALUE} disables it
 * @param capacity the maximum number of active entities
 * @param order which entities are evicted first when the capacity is exceeded
 * @param halfLifeNanos the time after which a use counts half, for {@link EvictionOrder#LEAST_FREQUENTLY_USED}
 */
public record PassivationLimits(long idleNanos, int capacity, EvictionOrder order, long halfLifeNanos) {
    /**
     * Derives the limits from an entity type's settings. Remembered entities are never evicted, because they rely on
     * their timers to keep running.
     */
    public static PassivationLimits of(EntitySettings settings) {
        PassivationSettings passivation = settings.passivation();
        long idleTimeoutNanos = passivation.after().toNanos();
        return settings.remember() == Remember.ENTITIES
                ? new PassivationLimits(Long.MAX_VALUE, Integer.MAX_VALUE, passivation.order(), idleTimeoutNanos / 4)
                : new PassivationLimits(
                        idleTimeoutNanos, passivation.capacity(), passivation.order(), idleTimeoutNanos / 4);
    }
}
