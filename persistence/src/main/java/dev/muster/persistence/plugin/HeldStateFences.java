package dev.muster.persistence.plugin;

import dev.muster.membership.store.StateFence;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Tracks the fence that a state store acquired for each persistence id it has read. Thread safe.
 *
 * <p>Pekko does not notify a state store when an entity stops, so the map is weakly keyed by the {@code String}
 * instance with which the id was read. An entity holds that instance while it is active. Once the instance is garbage
 * collected the fence is gone, so a further write is rejected until the state is read again.
 */
final class HeldStateFences {
    private final Map<String, StateFence> fences = new WeakHashMap<>();

    /** Records a newly acquired fence. If several readers acquire it, the highest epoch wins. */
    synchronized void recordAcquired(String persistenceId, StateFence acquired) {
        if (fenceOf(persistenceId).epoch() < acquired.epoch()) {
            // Remove first, so that the weak map uses the caller's string as its key. A put alone would keep the old
            // string, which may belong to a previous activation of the entity and be garbage collected.
            fences.remove(persistenceId);
            fences.put(persistenceId, acquired);
        }
    }

    synchronized StateFence fenceOf(String persistenceId) {
        return fences.getOrDefault(persistenceId, StateFence.NONE);
    }

    /** Records that the store has acknowledged a revision. Does nothing if no fence is held. */
    synchronized void recordAcknowledgedRevision(String persistenceId, long revision) {
        fences.computeIfPresent(persistenceId, (id, held) -> held.withConfirmedRevision(revision));
    }

    synchronized int size() {
        return fences.size();
    }
}
