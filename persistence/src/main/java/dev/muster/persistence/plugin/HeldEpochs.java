package dev.muster.persistence.plugin;

import java.util.Map;
import java.util.WeakHashMap;

/**
 * The epoch that a state store took for each id it read. Nobody tells a store when an entity has ended, so it remembers an epoch for as long
 * as somebody has the very string by which the id was read: entities keep theirs while they live. Whoever has let go of it holds no fence: its
 * next write is refused, and it has to read again. Thread safe.
 */
public final class HeldEpochs {
    private final Map<String, EpochAndRevision> epochs = new WeakHashMap<>();

    /** An epoch, and the highest revision that the store has returned or acknowledged since the epoch was taken. */
    private record EpochAndRevision(long epoch, long revision) {}

    /** The fence of an id was taken. Of several that took it the last one counts. */
    public synchronized void recordAcquired(String persistenceId, long epoch) {
        if (epochOf(persistenceId) < epoch) {
            // An entry keeps the string that it was made with, which may be that of an entity before.
            epochs.remove(persistenceId);
            epochs.put(persistenceId, new EpochAndRevision(epoch, 0));
        }
    }

    /** The epoch that is held for an id; 0 if none is. */
    public synchronized long epochOf(String persistenceId) {
        EpochAndRevision held = epochs.get(persistenceId);
        return held == null ? 0 : held.epoch();
    }

    /** Records that the store has returned or acknowledged a revision. Does nothing if no epoch is held. */
    public synchronized void confirmRevision(String persistenceId, long revision) {
        epochs.computeIfPresent(
                persistenceId, (id, held) -> new EpochAndRevision(held.epoch(), Math.max(held.revision(), revision)));
    }

    /** Returns the highest confirmed revision, or 0. A store that has a lower one has lost writes. */
    public synchronized long confirmedRevision(String persistenceId) {
        EpochAndRevision held = epochs.get(persistenceId);
        return held == null ? 0 : held.revision();
    }

    synchronized int size() {
        return epochs.size();
    }
}
