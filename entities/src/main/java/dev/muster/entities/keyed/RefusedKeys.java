package dev.muster.entities.keyed;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keyed asks that the entities of one shard have refused because they stopped. Such an entity refuses all other keys until
 * one of these is sent again, as in go-back-N. Calls that were already on their way would otherwise overtake the refused ones,
 * which would then have to fail. A sender resends only when none of its calls is in flight. Thread safe.
 */
public final class RefusedKeys {
    /** An entity's keys stay if all its callers have given up. Forgetting them can only make a call fail. */
    private static final int MAX_ENTITIES = 256;

    private final Map<String, Set<String>> byEntity = new ConcurrentHashMap<>(2);

    /** Records the refusal of a request, if it is a keyed ask. */
    public void add(RequestDelivery refused) {
        if (refused.key() instanceof IdempotencyKey key) {
            if (byEntity.size() >= MAX_ENTITIES && !byEntity.containsKey(refused.entityId())) {
                byEntity.clear();
            }
            byEntity.computeIfAbsent(refused.entityId(), id -> ConcurrentHashMap.newKeySet())
                    .add(key.text());
        }
    }

    /** Returns false if an arriving request has to be refused too. */
    public boolean admit(RequestDelivery arriving) {
        if (byEntity.isEmpty() || !(arriving.key() instanceof IdempotencyKey key)) {
            return true;
        }
        return byEntity.computeIfPresent(arriving.entityId(), (id, keys) -> keys.contains(key.text()) ? null : keys)
                == null;
    }
}
