package dev.muster.sharding.core.entity;

import dev.muster.sharding.foundation.request.RequestDelivery;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which entities of a moving shard cannot stop until another of its entities has answered them. The move waits for
 * these senders, so their requests must be handled on this node.
 */
public record SiblingWaits(Set<Pair> pairs) {
    public static final SiblingWaits NONE = new SiblingWaits(Set.of());

    /** The ids of two entities of one shard. */
    public record Pair(String sender, String recipient) {
        /** Returns null unless the request comes from another entity of its shard. */
        public static @Nullable Pair of(RequestDelivery delivery) {
            return delivery.siblingId() == null ? null : new Pair(delivery.siblingId(), delivery.entityId());
        }
    }

    /**
     * Returns the current waits. They start at the entities that are blocked or delay the hand-off for a pipe, and
     * continue through the asks of their recipients. A recipient with blocked requests is left out, because it would
     * refuse them if they stayed.
     *
     * @param asking the pairs that have a held ask
     */
    public SiblingWaits update(Map<String, Activation> activations, Set<Pair> asking) {
        Set<Pair> found = new HashSet<>();
        Set<String> waiting = new HashSet<>();
        activations.forEach((id, activation) -> {
            String awaitedId = activation.awaitedId();
            if (awaitedId != null) {
                found.add(new Pair(id, awaitedId));
                waiting.add(awaitedId);
            }
            if (activation.needs(EntityFeature.Need.HAND_OFF_DELAY)) {
                waiting.add(id);
            }
        });
        List<Pair> candidates = Stream.concat(asking.stream(), pairs.stream()).toList();
        int foundBefore;
        do {
            foundBefore = found.size();
            for (Pair pair : candidates) {
                if (waiting.contains(pair.sender())) {
                    found.add(pair);
                    waiting.add(pair.recipient());
                }
            }
        } while (found.size() > foundBefore);
        found.removeIf(pair -> {
            Activation recipient = activations.get(pair.recipient());
            return recipient != null && recipient.hasBacklog();
        });
        return new SiblingWaits(found);
    }

    public boolean covers(RequestDelivery delivery) {
        return delivery.siblingId() != null && pairs.contains(Pair.of(delivery));
    }

    boolean isAwaited(String entityId) {
        return pairs.stream().anyMatch(pair -> pair.recipient().equals(entityId));
    }
}
