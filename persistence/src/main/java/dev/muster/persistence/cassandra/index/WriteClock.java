package dev.muster.persistence.cassandra.index;

/**
 * Keeps the writes of one persistence id in order: each has a later time than the one before, also across owners, and
 * stands in no earlier second of the {@link EventIndex}. Thread safe.
 */
public final class WriteClock {
    private final String persistenceId;
    private long lastMillis;
    private long lastSecond;

    public WriteClock(String persistenceId) {
        this.persistenceId = persistenceId;
    }

    public String persistenceId() {
        return persistenceId;
    }

    String type() {
        return EventIndex.typeOf(persistenceId);
    }

    /** The time of the next write. */
    public synchronized long nextMillis(long nowMillis) {
        lastMillis = Math.max(Math.max(lastMillis + 1, nowMillis), lastSecond * 1000);
        return lastMillis;
    }

    /** Another owner has written up to this time. */
    public synchronized void advanceTo(long millis) {
        lastMillis = Math.max(lastMillis, millis);
    }

    /** The second under which to list the last write, not before {@code earliestSecond}. */
    synchronized long assignIndexSecond(long earliestSecond) {
        lastSecond = Math.max(Math.max(lastSecond, earliestSecond), lastMillis / 1000);
        return lastSecond;
    }
}
