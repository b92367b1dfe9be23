package dev.muster.sharding.delivery;

import java.time.Duration;

/**
 * How long an entity remembers what it has answered.
 *
 * @param maxAge {@code muster.once.remember}: after this time an answer is forgotten; from 1 minute to 365 days
 * @param maxReplies {@code muster.once.most}: when there are more answers, the oldest are forgotten; from 1 to 1 000 000
 */
public record ReplyRetention(Duration maxAge, int maxReplies) {
    /** Where nothing is set. */
    public static final ReplyRetention DEFAULT = new ReplyRetention(Duration.ofHours(1), 10_000);

    /** All answers of an entity take about as many bytes at most; the oldest are forgotten. */
    static final int MAX_BYTES = 8 << 20;

    private static final int MAX_REPLIES_PER_DURABLE_ENTITY = 200;
    private static final int MIN_INBOX_SENDERS = 10;
    private static final int MIN_OUTBOX_MESSAGES = 1000;

    public ReplyRetention {
        if (maxAge.compareTo(Duration.ofMinutes(1)) < 0 || maxAge.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException(
                    "muster.once.remember must be from 1 minute to 365 days, was " + maxAge.toMillis() + " ms");
        }
        if (maxReplies < 1 || maxReplies > 1_000_000) {
            throw new IllegalArgumentException("muster.once.most must be from 1 to 1000000, was " + maxReplies);
        }
    }

    /** When an entity remembers messages of more other entities, it asks the senders of the oldest whether it may forget them. */
    int maxInboxSenders() {
        return Math.max(MIN_INBOX_SENDERS, maxReplies / 50);
    }

    /** How many messages an entity may have that are not answered: fewer when it writes them with each state. */
    int maxOutboxMessages() {
        return Math.min(Outbox.MAX_MESSAGES, Math.max(MIN_OUTBOX_MESSAGES, maxReplies));
    }

    /** That of entities which write their answers with each state. */
    public ReplyRetention forDurableEntity() {
        return new ReplyRetention(maxAge, Math.min(maxReplies, MAX_REPLIES_PER_DURABLE_ENTITY));
    }
}
