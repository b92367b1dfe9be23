package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which entities cannot stop until an entity of a moving shard has answered them. Siblings are entities on one node. The
 * move waits for these senders, directly or through another move, so their requests must be handled on this node.
 */
public record SiblingWaits(Set<Pair> pairs) {
    public static final SiblingWaits NONE = new SiblingWaits(Set.of());

    /** The two ends of a request between siblings. */
    public record Pair(EntityName sender, EntityName recipient) {
        /** Returns null unless the request comes from an entity on this node. */
        public static @Nullable Pair of(RequestDelivery delivery) {
            EntityName sender = delivery.sender();
            return sender == null ? null : new Pair(sender, new EntityName(delivery.entityType(), delivery.entityId()));
        }

        public boolean isLoop() {
            return sender.equals(recipient);
        }
    }

    public boolean covers(RequestDelivery delivery) {
        return delivery.sender() != null && pairs.contains(Pair.of(delivery));
    }

    boolean isAwaited(EntityName entity) {
        return pairs.contains(new Pair(entity, entity));
    }
}
