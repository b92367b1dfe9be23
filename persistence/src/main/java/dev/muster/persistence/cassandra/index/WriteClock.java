package dev.muster.persistence.cassandra.index;

import dev.muster.membership.marker.GuardedBy;

/**
 * Assigns monotonic timestamps and index seconds to the writes of one persistence id. Each write gets a later timestamp
 * than the previous one, even across owners, and never an earlier second of the {@link EventIndex}. Thread safe.
 */
public final class WriteClock {
    private final String persistenceId;

    @GuardedBy("this")
    private long lastMillis;

    @GuardedBy("this")
    private long lastSecond;

    public WriteClock(String persistenceId) {
        this.persistenceId = persistenceId;
    }

    public String persistenceId() {
        return persistenceId;
    }

    String entityType() {
        return EventIndex.entityTypeOf(persistenceId);
    }

    /** Returns the timestamp for the next write. */
    public synchronized long nextMillis(long nowMillis) {
        lastMillis = Math.max(Math.max(lastMillis + 1, nowMillis), lastSecond * 1000);
        return lastMillis;
    }

    /** Advances the clock to the timestamp of the previous owner's last write. */
    public synchronized void advanceTo(long millis) {
        lastMillis = Math.max(lastMillis, millis);
    }

    /** Returns the second under which to index the latest write, which is at least {@code earliestSecond}. */
    synchronized long assignIndexSecond(long earliestSecond) {
        lastSecond = Math.max(Math.max(lastSecond, earliestSecond), lastMillis / 1000);
        return lastSecond;
    }
}
