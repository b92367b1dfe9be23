package dev.muster.kafka;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.consumer.Batches;
import dev.muster.runtime.source.DeadLetters;
import dev.muster.runtime.source.PartitionedLog;
import dev.muster.runtime.source.Start;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * Connects sources and consumers to Apache Kafka.
 *
 * <pre>{@code
 * Map<String, String> settings = Map.of("bootstrap.servers", "kafka:9092");
 * builder.source("payments", Kafka.topic("payments", settings).from(Start.EARLIEST),
 *         (record, to) -> to.send(Account.class, record.key(), parse(record.value())));
 * builder.consumer("out", Account.class, Kafka.sink("events", settings, event -> encode(event)));
 * }</pre>
 *
 * <p>The settings are those of Kafka's own clients, as a map or as {@link java.util.Properties}, and are copied. Each
 * method throws {@link IllegalArgumentException} if they lack {@code bootstrap.servers} or would break a guarantee. No
 * method connects to Kafka, so a node starts while the brokers are down.
 */
public final class Kafka {
    private Kafka() {}

    /**
     * Returns a topic for a source to read. Muster stores the positions itself, and copies them to a consumer group only
     * so that Kafka's tools can show the lag. That group is {@code <group.id>.<source>}, and {@code group.id}
     * defaults to the cluster's name.
     *
     * @throws IllegalStateException if {@code kafka-clients} is older than 4.1
     */
    public static PartitionedLog topic(String name, Map<?, ?> settings) {
        requireTopicName(name);
        ClientSettings clients = ClientSettings.forReading(settings);
        return (cluster, source) -> new TopicReader(name, clients, source, clients.groupOf(cluster, source));
    }

    /**
     * Returns the start at which an existing consumer group has stopped. The source waits, and shows the reason, while
     * the group still reads the topic or has no offset for a partition with records.
     */
    public static Start groupOffsets(String group) {
        if (group.isBlank()) {
            throw new IllegalArgumentException("the group must not be blank");
        }
        return new GroupOffsets(group);
    }

    /**
     * Returns a topic for the dead letters of a source. Each has the key, the value and the headers of the original
     * record, and further headers with its origin and the reason.
     */
    public static DeadLetters deadLetters(String topic, Map<?, ?> settings) {
        return new DeadLetterTopic(requireTopicName(topic), ClientSettings.forWriting(settings));
    }

    /**
     * Returns a consumer's function that publishes each entity's events in order and at least once. A record's key is
     * the entity's id, and its header {@code muster-event-key} is {@link EntityEvent#key}. Records are written in
     * transactions, so readers need {@code isolation.level=read_committed}.
     *
     * @param encode returns a record's value. It runs on the consumer's threads, and stalls the event's share if it
     *     throws or returns null
     */
    public static <V> Batches<V> sink(
            String topic, Map<?, ?> settings, Function<? super EntityEvent<V>, byte[]> encode) {
        Objects.requireNonNull(encode, "encode");
        return Batches.perShare(
                ShareProducer.MAX_EVENTS,
                producers(topic, settings),
                (producer, events) -> producer.publish(events, encode));
    }

    /**
     * Like {@link #sink}, and also publishes a record without a value when an entity is erased. A compacted topic then
     * deletes the entity's earlier records.
     */
    public static <V> Batches<V> sinkWithTombstones(
            String topic, Map<?, ?> settings, Function<? super EntityEvent<V>, byte[]> encode) {
        Objects.requireNonNull(encode, "encode");
        return Batches.perShare(
                ShareProducer.MAX_EVENTS,
                producers(topic, settings),
                (producer, events) -> producer.publish(events, encode),
                ShareProducer::publishTombstone);
    }

    private static Function<String, ShareProducer> producers(String topic, Map<?, ?> settings) {
        requireTopicName(topic);
        ClientSettings clients = ClientSettings.forWriting(settings);
        return share -> ShareProducer.open(topic, clients, share);
    }

    private static String requireTopicName(String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,249}")) {
            throw new IllegalArgumentException(
                    "a topic's name must be 1 to 249 letters, digits, '.', '_' or '-', was [" + name + "]");
        }
        return name;
    }
}
