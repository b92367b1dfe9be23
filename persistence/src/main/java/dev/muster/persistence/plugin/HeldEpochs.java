package dev.muster.persistence.plugin;

import java.util.Map;
import java.util.WeakHashMap;

/**
 * Tracks the fence epoch that a state store acquired for each persistence id it has read. Thread safe.
 *
 * <p>Pekko does not notify a state store when an entity stops, so the map is weakly keyed by the {@code String}
 * instance with which the id was read. An entity holds that instance while it is active. Once the instance is garbage
 * collected the epoch is gone, so a further write is rejected until the state is read again.
 */
public final class HeldEpochs {
    private final Map<String, EpochAndRevision> epochs = new WeakHashMap<>();

    /** An epoch, and the highest revision that the store has returned or acknowledged since the epoch was taken. */
    private record EpochAndRevision(long epoch, long revision) {}

    /** Records a newly acquired epoch. If several readers acquire the fence, the highest epoch wins. */
    public synchronized void recordAcquired(String persistenceId, long epoch) {
        if (epochOf(persistenceId) < epoch) {
            // Remove first, so that the weak map uses the caller's string as its key. A put alone would keep the old
            // string, which may belong to a previous activation of the entity and be garbage collected.
            epochs.remove(persistenceId);
            epochs.put(persistenceId, new EpochAndRevision(epoch, 0));
        }
    }

    /** Returns the epoch held for an id, or 0 if none is held. */
    public synchronized long epochOf(String persistenceId) {
        EpochAndRevision held = epochs.get(persistenceId);
        return held == null ? 0 : held.epoch();
    }

    /** Records that the store has returned or acknowledged a revision. Does nothing if no epoch is held. */
    public synchronized void recordAcknowledgedRevision(String persistenceId, long revision) {
        epochs.computeIfPresent(
                persistenceId, (id, held) -> new EpochAndRevision(held.epoch(), Math.max(held.revision(), revision)));
    }

    /**
     * Returns the highest revision that the store has returned or acknowledged for an id, or 0 if there is none. If the
     * store later has a lower one, it has lost writes.
     */
    public synchronized long confirmedRevision(String persistenceId) {
        EpochAndRevision held = epochs.get(persistenceId);
        return held == null ? 0 : held.revision();
    }

    synchronized int size() {
        return epochs.size();
    }
}
