package dev.muster.entities.keyed;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The keyed asks that the entities of one shard have refused because they stopped. Such an entity refuses all other keys until
 * one of these is sent again, as in go-back-N, or a second has passed. Calls that were already on their way would otherwise overtake the refused ones,
 * which would then have to fail. A sender resends only when none of its calls is in flight. Thread safe.
 */
public final class RefusedKeys {
    /** An entity's keys stay if all its callers have given up. Forgetting them can only make a call fail. */
    private static final int MAX_ENTITIES = 256;

    private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    private final Map<String, Refusals> byEntity = new ConcurrentHashMap<>(2);
    private final LongSupplier clock;

    private record Refusals(long sinceNanos, Set<String> keys) {}

    public RefusedKeys(LongSupplier clock) {
        this.clock = clock;
    }

    /** Records the refusal of a request, if it is a keyed ask. The wait for a workflow has a new key each time, and no order. */
    public void add(RequestDelivery refused) {
        if (refused.key() instanceof IdempotencyKey key && !key.isForRejoin()) {
            if (byEntity.size() >= MAX_ENTITIES && !byEntity.containsKey(refused.entityId())) {
                byEntity.clear();
            }
            byEntity.computeIfAbsent(
                            refused.entityId(), id -> new Refusals(clock.getAsLong(), ConcurrentHashMap.newKeySet()))
                    .keys()
                    .add(key.text());
        }
    }

    /** Returns false if an arriving request has to be refused too. */
    public boolean admit(RequestDelivery arriving) {
        if (byEntity.isEmpty() || !(arriving.key() instanceof IdempotencyKey key) || key.isForRejoin()) {
            return true;
        }
        return byEntity.computeIfPresent(
                        arriving.entityId(),
                        (id, refused) -> refused.keys().contains(key.text())
                                        || clock.getAsLong() - refused.sinceNanos() >= MAX_AGE_NANOS
                                ? null
                                : refused)
                == null;
    }
}
