package dev.muster.entities.delivery;

import java.time.Duration;

/**
 * The limits on an entity's stored replies. The limits of its inbox and outbox are derived from them.
 *
 * @param maxAge how long a reply is kept, from 1 minute to 365 days; set by {@code muster.once.remember}
 * @param maxReplies the number of replies above which the oldest are archived, from 1 to 1,000,000; set by
 *     {@code muster.once.most}
 */
public record ReplyRetention(Duration maxAge, int maxReplies) {
    /** The same defaults as in {@code reference.conf}. */
    public static final ReplyRetention DEFAULT = new ReplyRetention(Duration.ofHours(1), 10_000);

    /** The number of archived keys at which an entity drops its oldest marks. If all have replies, it refuses new keys. */
    public static final int MAX_ARCHIVED_KEYS = 1_000_000;

    /** The approximate total size of an entity's stored replies above which the oldest are archived. */
    static final int MAX_BYTES = 8 << 20;

    private static final Duration MIN_MARK_AGE = Duration.ofHours(24);
    private static final int MAX_UNARCHIVED_MARKS = 1000;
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

    /** Returns how long after its reply a key is refused. */
    public Duration markAge() {
        return maxAge.compareTo(MIN_MARK_AGE) > 0 ? maxAge : MIN_MARK_AGE;
    }

    /** Returns the number of {@link KeyMarks} above which they are archived. */
    int maxMarks() {
        return Math.min(MAX_UNARCHIVED_MARKS, maxReplies / 2);
    }

    /** Returns the number of senders above which an inbox starts evicting its oldest entries. */
    int maxInboxSenders() {
        return Math.max(MIN_INBOX_SENDERS, maxReplies / 50);
    }

    /**
     * Returns the maximum number of unanswered outbox messages. It is lower for durable entities, which rewrite the
     * whole outbox with each state.
     */
    int maxOutboxMessages() {
        return Math.min(Outbox.MAX_MESSAGES, Math.max(MIN_OUTBOX_MESSAGES, maxReplies));
    }

    /** Returns the lower limits for a durable entity, which rewrites all of its stored replies with each state. */
    public ReplyRetention forDurableEntity() {
        return new ReplyRetention(maxAge, Math.min(maxReplies, MAX_REPLIES_PER_DURABLE_ENTITY));
    }
}
