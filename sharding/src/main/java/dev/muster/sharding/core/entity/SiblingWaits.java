package dev.muster.sharding.core.entity;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records which entities of a moving shard wait for which others, directly or through further asks. An entity that is
 * waited for does not passivate, because that would discard its deferred replies. Thread safe.
 */
public final class SiblingWaits {
    private final Map<String, Set<Activation>> waitersByEntity = new ConcurrentHashMap<>();

    public void add(String entityId, List<Activation> waiters) {
        waitersByEntity
                .computeIfAbsent(entityId, first -> ConcurrentHashMap.newKeySet())
                .addAll(waiters);
    }

    /** Returns those that still delay the hand-off. */
    public List<Activation> waitersFor(String entityId) {
        return waitersByEntity.getOrDefault(entityId, Set.of()).stream()
                .filter(Activation::isDelayingHandOff)
                .toList();
    }

    public void clear() {
        waitersByEntity.clear();
    }
}
