package dev.muster.sharding.testkit;

import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Stands in for all topics. It accepts and keeps what the entity under test publishes. Not thread safe. */
final class PublishedMessages {
    private final Map<String, List<TopicEntity.Publish>> byTopic = new HashMap<>();

    /** Accepts a request if it is addressed to a topic, and returns whether it was. */
    boolean tryAccept(KitMessage message) {
        if (!(message.request() instanceof TopicEntity.Publish publish)) {
            return false;
        }
        byTopic.computeIfAbsent(message.id(), topic -> new ArrayList<>()).add(publish);
        message.replyFuture().complete(null);
        return true;
    }

    /** Returns the messages of a topic in order, as a subscriber with the given type decodes them. */
    <T> List<T> decode(String topic, Class<T> type) {
        Objects.requireNonNull(topic, "the name of the topic must not be null");
        String typeName = WireCodec.versionedTypeName(type);
        TypeCodec codec = TypeCodec.of(type);
        List<T> messages = new ArrayList<>();
        for (TopicEntity.Publish publish : byTopic.getOrDefault(topic, List.of())) {
            if (!publish.type().equals(typeName)) {
                throw new UnserializableMessage("a message to the topic [" + topic + "] was published as "
                        + publish.type() + ", not as " + typeName);
            }
            messages.add(type.cast(Objects.requireNonNull(
                    codec.decodeWhole(new Cbor(publish.message()), TypeCodec.Origin.CELL_OR_TOPIC))));
        }
        return List.copyOf(messages);
    }
}
