package dev.muster.sharding;

import java.util.concurrent.CompletionStage;

/**
 * A named channel that delivers messages to subscribers on any node, in the same order for all and without storing
 * them.
 *
 * <pre>{@code
 * Topic<Position> positions = node.topic("courier/7", Position.class);
 * positions.subscribe(subscriber);
 * positions.publish(new Position(52.1, 13.4));
 * }</pre>
 *
 * <p>A topic lives in the memory of one node. It retains its latest 10,000 messages, up to 4 MiB and for about a
 * minute, for subscribers that lag or reconnect. One that is further behind gets an {@link Update.Gap}, and so does
 * every subscriber when the topic moves to another node. Thread safe.
 *
 * @param <T> the type of the messages, which can be anything that an entity's state can be
 */
public interface Topic<T> extends Feed<T> {
    /** Returns the topic's name. */
    String name();

    /**
     * Publishes a message, at most once. Messages from one thread or entity keep their order. In a handler, the message
     * is sent after the handler's write has committed. Publishing never waits for subscribers.
     *
     * @param message at most 1 MiB when encoded, and within {@code muster.largest-message} like any request
     * @return a stage that completes when the topic has accepted the message. From then on, every subscriber gets
     *     either the message or a gap. It fails like {@link EntityRef#ask(Request)}
     * @throws UnserializableMessage if the message cannot be encoded or exceeds 1 MiB
     */
    CompletionStage<Void> publish(T message);
}
