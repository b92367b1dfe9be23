package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The last handled sequence number of the entities that a share has seen most recently. A stream of the event log drops
 * only its own duplicates, so a reader that replaces its stream needs these numbers to drop the rest. Thread safe.
 */
final class RecentSequenceNrs {
    static final int MAX_ENTITIES = 100_000;

    private final Map<String, Long> byPersistenceId = new LinkedHashMap<>(16, 0.75f, true);

    synchronized void addAll(List<? extends EntityEvent<?>> handled) {
        for (EntityEvent<?> event : handled) {
            byPersistenceId.merge(event.persistenceId(), event.sequenceNr(), Math::max);
            if (byPersistenceId.size() > MAX_ENTITIES) {
                byPersistenceId.remove(byPersistenceId.keySet().iterator().next());
            }
        }
    }

    synchronized <V> List<EntityEvent<V>> dropHandled(List<EntityEvent<V>> events) {
        return byPersistenceId.isEmpty()
                ? events
                : events.stream()
                        .filter(event -> event.sequenceNr() > byPersistenceId.getOrDefault(event.persistenceId(), 0L))
                        .toList();
    }

    synchronized long lastOf(String persistenceId) {
        return byPersistenceId.getOrDefault(persistenceId, 0L);
    }
}
