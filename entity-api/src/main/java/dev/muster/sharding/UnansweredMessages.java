package dev.muster.sharding;

import java.time.Instant;

/**
 * An entity whose {@linkplain Persisted#thenSend outbox messages} are waiting for replies, as reported by
 * {@link Sharding#unanswered}.
 *
 * @param id the id of the sending entity
 * @param count the number of unanswered messages
 * @param oldest when the oldest of them was stored
 */
public record UnansweredMessages(String id, int count, Instant oldest) {}
