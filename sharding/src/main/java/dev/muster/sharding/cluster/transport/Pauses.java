package dev.muster.sharding.cluster.transport;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The tells that the receiver of a stream has no room for. Every credit carries the complete state, so a credit that is
 * lost or duplicated is corrected by the next one.
 *
 * <p>A pause suits a queue that is moving. If an entity's tells wait for the store or a rollout, paused ones would hold up
 * its asks and fill the sender's memory. Such an entity or type is listed as {@linkplain EntityKey#asStalled stalled}
 * instead, and the sender refuses new tells to it.
 *
 * @param allTells whether the tells to all entities are paused
 * @param entities the entities whose tells are paused in any case
 */
public record Pauses(boolean allTells, Set<EntityKey> entities) {
    public static final Pauses NONE = new Pauses(false, Set.of());
    static final Pauses ALL_TELLS = new Pauses(true, Set.of());

    static final int MAX_ENTITIES = 512;
    /** The maximum length of all types and ids together, which keeps a credit smaller than a batch. */
    static final int MAX_NAME_CHARS = 8 << 10;

    public Pauses {
        entities = Collections.unmodifiableSet(new LinkedHashSet<>(entities));
    }

    /** Pauses the tells to these entities, or all tells if the entities do not fit in a credit. */
    static Pauses of(Set<EntityKey> entities) {
        boolean fits = entities.size() <= MAX_ENTITIES
                && entities.stream()
                                .mapToInt(key -> key.type().length() + key.id().length())
                                .sum()
                        <= MAX_NAME_CHARS;
        return fits ? new Pauses(false, entities) : ALL_TELLS;
    }

    boolean isEmpty() {
        return !allTells && entities.isEmpty();
    }

    boolean covers(EntityKey entity) {
        return allTells || entities.contains(entity);
    }

    boolean isStalled(EntityKey entity) {
        return entities.contains(entity.asStalled()) || entities.contains(entity.asStalledType());
    }
}
