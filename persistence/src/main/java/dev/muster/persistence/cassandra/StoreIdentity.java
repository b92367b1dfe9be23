package dev.muster.persistence.cassandra;

import java.util.UUID;

/**
 * The metadata row that identifies a keyspace as a Muster store.
 *
 * @param identity a random id that distinguishes this store from others, even those with the same keyspace name
 * @param eventsPerPartition the number of sequence numbers after which a new partition starts
 * @param createdSecond the epoch second at which the tables were created; no event is older
 * @param version the version of the tables when this row was read
 */
public record StoreIdentity(UUID identity, long eventsPerPartition, long createdSecond, int version) {
    StoreIdentity withVersion(int actual) {
        return new StoreIdentity(identity, eventsPerPartition, createdSecond, actual);
    }
}
