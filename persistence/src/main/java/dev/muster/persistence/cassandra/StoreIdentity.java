package dev.muster.persistence.cassandra;

import java.util.UUID;

/**
 * What a keyspace says about itself.
 *
 * @param identity tells it from another, whatever their names
 * @param eventsPerPartition after how many sequence numbers a new partition begins
 * @param createdSecond when its tables were made, in seconds since 1970; nothing was stored before
 */
public record StoreIdentity(UUID identity, long eventsPerPartition, long createdSecond) {}
