package dev.muster.sharding.delivery;

import java.time.Duration;

/**
 * How long an entity remembers what it has answered.
 *
 * @param longest {@code muster.once.remember}: after this time an answer is forgotten; from 1 minute to 365 days
 * @param most {@code muster.once.most}: when there are more answers, the oldest are forgotten; from 1 to 1 000 000
 */
public record Retention(Duration longest, int most) {
    /** Where nothing is set. */
    public static final Retention DEFAULT = new Retention(Duration.ofHours(1), 10_000);

    /** All answers of an entity take about as many bytes at most; the oldest are forgotten. */
    static final int MOST_BYTES = 8 << 20;

    private static final int MOST_WITH_EACH_STATE = 200;
    private static final int LEAST_SENDERS = 10;
    private static final int LEAST_MESSAGES = 1000;

    public Retention {
        if (longest.compareTo(Duration.ofMinutes(1)) < 0 || longest.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException(
                    "muster.once.remember must be from 1 minute to 365 days, was " + longest.toMillis() + " ms");
        }
        if (most < 1 || most > 1_000_000) {
            throw new IllegalArgumentException("muster.once.most must be from 1 to 1000000, was " + most);
        }
    }

    /** When an entity remembers messages of more other entities, it asks the senders of the oldest whether it may forget them. */
    int mostSenders() {
        return Math.max(LEAST_SENDERS, most / 50);
    }

    /** How many messages an entity may have that are not answered: fewer when it writes them with each state. */
    int mostMessages() {
        return Math.min(Outbox.MOST, Math.max(LEAST_MESSAGES, most));
    }

    /** That of entities which write their answers with each state. */
    public Retention withEachState() {
        return new Retention(longest, Math.min(most, MOST_WITH_EACH_STATE));
    }
}
