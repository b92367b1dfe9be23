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
 * @param capacity how many entities of the type each node keeps in memory, in addition to the limit in bytes that always
 *     applies. Beyond it, entities are evicted before they are idle, even those that store nothing. The limit is soft,
 *     because entities that are starting or stopping are not evicted. From 1 to 10,000,000, which is the default
 * @param order which entities are evicted first when the node needs room; the default is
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
     * Returns the default settings: passivation after 2 idle minutes, the highest capacity, and the least
     * recently used entities evicted first.
     */
    public static PassivationSettings defaults() {
        return new PassivationSettings(Duration.ofMinutes(2), 10_000_000, EvictionOrder.LEAST_RECENTLY_USED);
    }
}
