package dev.muster.crdt;

/**
 * An element of the stream returned by {@link Replicated#changes()}: a value and the position from which to resume.
 *
 * @param value the value in this node's copy after a change
 * @param token a session token that covers the value; pass it to {@link Replicated#changes(SessionToken,
 *     java.time.Duration)} on any node to resume the stream
 * @param <V> the type of the value
 */
public record Change<V>(V value, SessionToken token) {}
