package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.Topic;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Update;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Function;

/** A {@link Topic} that publishes to, and polls, its {@link TopicEntity}. */
public final class EntityTopic<T> implements Topic<T> {
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    /** Creating a codec takes far longer than publishing, and applications look a topic up for each message. */
    private static final ClassValue<MessageType> MESSAGE_TYPES = new ClassValue<>() {
        @Override
        protected MessageType computeValue(Class<?> type) {
            if (type.isPrimitive()) {
                throw new IllegalArgumentException("the type must be a class, such as Long.class, was " + type);
            }
            return new MessageType(WireCodec.versionedTypeName(type), TypeCodec.of(type));
        }
    };

    private final EntityRef<TopicEntity> entity;
    private final Class<T> type;
    private final MessageType messageType;

    private record MessageType(String name, TypeCodec codec) {}

    private EntityTopic(EntityRef<TopicEntity> entity, Class<T> type) {
        this.entity = entity;
        this.type = type;
        this.messageType = MESSAGE_TYPES.get(type);
    }

    /**
     * Returns a topic.
     *
     * @param references returns the reference to the entity with a given id
     * @throws IllegalArgumentException if the name is invalid, or values of the type cannot be serialized
     * @throws IllegalStateException if the node does not host topics
     */
    public static <T> Topic<T> of(String name, Class<T> type, Function<String, EntityRef<TopicEntity>> references) {
        try {
            EntityName.requireValidId(name);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidInputException(
                    "the name of a topic must be valid as an entity id: " + invalid.getMessage(), invalid);
        }
        EntityRef<TopicEntity> entity;
        try {
            entity = references.apply(name);
        } catch (IllegalArgumentException unregistered) {
            throw new IllegalStateException(
                    "topics are not enabled on this node; start it with topics()", unregistered);
        }
        return new EntityTopic<>(entity, type);
    }

    @Override
    public String name() {
        return entity.id();
    }

    @Override
    public CompletionStage<Void> publish(T message) {
        Cbor encoded = messageType
                .codec()
                .encodeShared(type.cast(Objects.requireNonNull(message, "the message must not be null")));
        if (encoded.size() > MAX_MESSAGE_BYTES) {
            throw new UnserializableMessage("a message to the topic [" + name() + "] has " + encoded.size()
                    + " bytes, more than the limit of " + MAX_MESSAGE_BYTES);
        }
        return entity.ask(new TopicEntity.Publish(messageType.name(), encoded.bytes()));
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Update<T>> subscriber) {
        (entity instanceof PollTarget ? feed() : Feeds.<Update<T>>silent()).subscribe(subscriber);
    }

    @Override
    public LivePublisher<Update<T>> after(FeedPosition position) {
        return entity instanceof PollTarget ? feed().after(position) : Feeds.silent();
    }

    private Feed<T> feed() {
        return Feeds.topic((PollTarget) entity, type, this::decode);
    }

    private Update<T> decode(FeedPosition position, EncodedValue encoded) {
        try {
            Object message = encoded.name().equals(messageType.name())
                    ? messageType.codec().decodeWhole(encoded.cbor(), TypeCodec.Origin.CELL_OR_TOPIC)
                    : null;
            if (message != null) {
                return new Update.Item<>(position, type.cast(message));
            }
        } catch (UnserializableMessage | ReleaseMismatchException unreadable) {
            // The gap reports it.
        }
        return new Update.Gap<>(position, Update.GapReason.UNREADABLE);
    }
}
