package dev.muster.sharding.entity;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.References;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.codec.SizeEstimate;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.Retention;
import dev.muster.sharding.storage.Rebuilds;
import dev.muster.sharding.storage.TypeStorage;
import java.util.function.Supplier;

/**
 * All that the entities of one type share.
 *
 * @param behaviors makes the behavior of a new instance
 * @param limit how large a request or a reply may be
 * @param references where entities get references to others from
 * @param rollout whether another release serves the type, too
 * @param abilities what all members can read
 * @param courier takes stored messages to others
 * @param retention how long answers are remembered
 * @param rebuilds lets the node's entities wait for each other when they have a long history to replay
 */
public record Hosting(
        TypeProtocol protocol,
        Supplier<EntityBehavior> behaviors,
        EntitySettings settings,
        MessageLimit limit,
        References references,
        Rollout rollout,
        Abilities abilities,
        Courier courier,
        Retention retention,
        Rebuilds rebuilds) {
    /** The entity type's name. */
    public String typeName() {
        return protocol.name();
    }

    /** The behavior of a new instance of an entity, which has no stored state yet. */
    public EntityBehavior open(String entityId) {
        EntityBehavior behavior = behaviors.get();
        behavior.open(entityId, references);
        return behavior;
    }

    /** How they are stored. */
    public TypeStorage storage() {
        return new TypeStorage(protocol, rollout, settings.snapshots(), rebuilds);
    }

    /**
     * What of a request goes to the entity: itself when nobody can change it and it surely fits, otherwise its encoded form, as if it travelled.
     *
     * @throws UnserializableMessage when it is not a request of this type, or cannot be encoded
     */
    public Object payload(Object request) {
        return protocol.travelsAsIs(request.getClass()) && SizeEstimate.isLight(request) ? request : encoded(request);
    }

    /**
     * Checks that what entities of the type have remembered stays so: answers, messages of others and to others, reminders.
     *
     * @throws IllegalStateException when a former owner could undo it
     */
    public void requireFence() {
        if (protocol.isEventSourced() && !abilities.includeFence(typeName())) {
            throw new IllegalStateException(typeName()
                    + " can have no once(...), stored messages or reminders: muster.persistence.cassandra.stale-writes-found-at-recovery lets a"
                    + " former owner's writes take the place of acknowledged ones; take the type off that list");
        }
    }

    /** The encoded form, checked against the limit. */
    public Encoded encoded(Object request) {
        Encoded encoded = protocol.request(request);
        limit.requireFit(WireNames.readable(request.getClass()), encoded.cbor());
        return encoded;
    }
}
