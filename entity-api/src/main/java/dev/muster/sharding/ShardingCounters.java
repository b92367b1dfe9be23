package dev.muster.sharding;

/**
 * A snapshot of one node's entity counters, as returned by {@link Sharding#counters}. The counts of failures are totals
 * since the node started.
 *
 * @param entities the number of entities that are in memory now
 * @param failures handlers, timers and pipes that threw
 * @param failedWrites writes that the store rejected or that failed
 * @param malformedFrames messages that were dropped because their frame could not be parsed
 * @param unserializableMessages requests that were rejected because their payload could not be decoded
 * @param overloads requests that were rejected with {@link Overloaded} because a queue at the entity or on the way to
 *     it was full
 * @param deliveries the counts of messages that were rejected, lost or delayed in transit
 */
public record ShardingCounters(
        long entities,
        long failures,
        long failedWrites,
        long malformedFrames,
        long unserializableMessages,
        long overloads,
        DeliveryCounters deliveries) {}
