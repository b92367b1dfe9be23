package dev.muster.sharding.bridge;

import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import java.time.Duration;
import java.util.Objects;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Gives consumers the release state of a node's entity types. */
public final class ConsumedTypes {
    /** The shares of the last old node have started elsewhere by then. */
    private static final Duration AFTER_ROLLOUT = Duration.ofMinutes(1);

    private ConsumedTypes() {}

    public static DeletionHold deletionHoldOf(ClassicActorSystemProvider system, String typeName) {
        return ProtocolRegistry.of(system).rollout(typeName).deletionHold();
    }

    /** Returns whether a rollout is replacing the type's schema with that of this node, or has just done so. */
    public static boolean hasReplacedSchema(ClassicActorSystemProvider system, String typeName) {
        return ProtocolRegistry.of(system).rollout(typeName).hasReplacedSchemaWithin(AFTER_ROLLOUT);
    }

    /** Decodes the stored state of a durable entity of a registered type. */
    public static Object decodeState(ClassicActorSystemProvider system, String typeName, Object stored) {
        return Objects.requireNonNull(ProtocolRegistry.of(system).find(typeName))
                .decodeState(((StoredState) stored).state())
                .valueEvenIfPartial();
    }
}
