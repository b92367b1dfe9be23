package dev.muster.entities.delivery;

import org.jspecify.annotations.Nullable;

/**
 * What the archive of an entity's older replies has for one idempotency key.
 *
 * @param reply the key's reply, or null
 * @param mayHaveRun whether the request may have run although there is no reply
 * @param isFull whether the archive has no room for the key
 */
public record ArchiveLookup(@Nullable StoredReply reply, boolean mayHaveRun, boolean isFull) {
    public static final ArchiveLookup NEW_KEY = new ArchiveLookup(null, false, false);
    public static final ArchiveLookup FORGOTTEN = new ArchiveLookup(null, true, false);
    public static final ArchiveLookup FULL = new ArchiveLookup(null, false, true);

    public static ArchiveLookup of(StoredReply reply) {
        return new ArchiveLookup(reply, false, false);
    }
}
