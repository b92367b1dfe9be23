package dev.muster.sharding.entity;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.EntityEnvironment;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.codec.RolloutGuard;
import dev.muster.sharding.codec.SizeEstimator;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.ReplyRetention;
import dev.muster.sharding.storage.RebuildLimiter;
import dev.muster.sharding.storage.TypeStorage;
import java.util.function.Supplier;

/**
 * All that the entities of one type share.
 *
 * @param behaviorFactory makes the behavior of a new instance
 * @param messageLimit how large a request or a reply may be
 * @param environment where entities get references to others from
 * @param rollout whether another release serves the type, too
 * @param features what all members can read
 * @param outboxSender takes stored messages to others
 * @param retention how long answers are remembered
 * @param rebuildLimiter lets the node's entities wait for each other when they have a long history to replay
 */
public record EntityTypeContext(
        TypeProtocol protocol,
        Supplier<EntityBehavior> behaviorFactory,
        EntitySettings settings,
        MessageLimit messageLimit,
        EntityEnvironment environment,
        RolloutGuard rollout,
        ClusterFeatures features,
        OutboxSender outboxSender,
        ReplyRetention retention,
        RebuildLimiter rebuildLimiter) {
    /** The entity type's name. */
    public String typeName() {
        return protocol.name();
    }

    /** The behavior of a new instance of an entity, which has no stored state yet. */
    public EntityBehavior createBehavior(String entityId) {
        EntityBehavior behavior = behaviorFactory.get();
        behavior.open(entityId, environment);
        return behavior;
    }

    /** How they are stored. */
    public TypeStorage createStorage() {
        return new TypeStorage(protocol, rollout, settings.snapshots(), rebuildLimiter);
    }

    /**
     * What of a request goes to the entity: itself when nobody can change it and it surely fits, otherwise its encoded form, as if it travelled.
     *
     * @throws UnserializableMessage when it is not a request of this type, or cannot be encoded
     */
    public Object toLocalPayload(Object request) {
        return protocol.isImmutableRequest(request.getClass()) && SizeEstimator.isCertainlySmall(request)
                ? request
                : encodeRequest(request);
    }

    /**
     * Checks that what entities of the type have remembered stays so: answers, messages of others and to others, reminders.
     *
     * @throws IllegalStateException when a former owner could undo it
     */
    public void requireJournalFence() {
        if (protocol.isEventSourced() && !features.supportsJournalFence(typeName())) {
            throw new IllegalStateException(typeName() + " cannot use once(...), stored messages or reminders: "
                    + "muster.persistence.cassandra.stale-writes-found-at-recovery allows a former owner's "
                    + "writes to replace acknowledged ones; remove the type from that list");
        }
    }

    /** The encoded form, checked against the limit. */
    public EncodedValue encodeRequest(Object request) {
        EncodedValue encoded = protocol.encodeRequest(request);
        messageLimit.requireFits(WireNames.displayName(request.getClass()), encoded.cbor());
        return encoded;
    }
}
