package dev.muster.sharding;

import java.time.Duration;

/**
 * Controls when the entities of one type are passivated, which removes them from memory. Their stored state remains,
 * and the next request reactivates them. These settings have no effect with {@link Remember#ENTITIES}, whose entities
 * stay in memory.
 *
 * @param after how long an entity may be idle before it is passivated. An entity with a running {@linkplain Timers
 *     timer} or a pending pipe is not idle. From 10 ms to 1 day; the default is 2 minutes. A longer time saves
 *     recoveries, and a shorter one saves memory
 * @param capacity how many entities of the type each node keeps in memory. Beyond it, entities are evicted before they
 *     are idle, which cancels their timers. The limit is soft, because entities that are starting or stopping are not
 *     evicted. From 1 to 10,000,000; the default is 100,000. Choose it by the memory that their states take
 * @param order which entities are evicted first when {@code capacity} is exceeded; the default is
 *     {@link EvictionOrder#LEAST_RECENTLY_USED}
 */
public record PassivationSettings(Duration after, int capacity, EvictionOrder order) {
    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public PassivationSettings {
        EntitySettings.requireBetween("passivation.after", after, Duration.ofMillis(10), Duration.ofDays(1));
        EntitySettings.requireBetween("passivation.capacity", capacity, 1, 10_000_000);
    }

    /**
     * Returns the default settings: passivation after 2 idle minutes, and a capacity of 100,000 entities with the least
     * recently used evicted first.
     */
    public static PassivationSettings defaults() {
        return new PassivationSettings(Duration.ofMinutes(2), 100_000, EvictionOrder.LEAST_RECENTLY_USED);
    }
}
