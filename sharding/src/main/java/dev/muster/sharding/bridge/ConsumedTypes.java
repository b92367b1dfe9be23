package dev.muster.sharding.bridge;

import dev.muster.sharding.core.storage.StoredState;
import dev.muster.sharding.foundation.codec.DeletionHold;
import dev.muster.sharding.foundation.codec.ProtocolRegistry;
import java.util.Objects;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Gives consumers the release state of a node's entity types. */
public final class ConsumedTypes {
    private ConsumedTypes() {}

    public static DeletionHold deletionHoldOf(ClassicActorSystemProvider system, String typeName) {
        return ProtocolRegistry.of(system).rollout(typeName).deletionHold();
    }

    /** Returns whether this node has taken part in a rollout that replaces another schema of the type with its own. */
    public static boolean hasReplacedSchema(ClassicActorSystemProvider system, String typeName) {
        return ProtocolRegistry.of(system).rollout(typeName).hasReplacedSchema();
    }

    /** Decodes the stored state of a durable entity of a registered type. */
    public static Object decodeState(ClassicActorSystemProvider system, String typeName, Object stored) {
        return Objects.requireNonNull(ProtocolRegistry.of(system).find(typeName))
                .decodeState(((StoredState) stored).state())
                .valueEvenIfPartial();
    }
}
