package dev.muster.sharding;

import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A position in a {@link Feed}. Its {@linkplain #toString text form} is short and safe to use in a URL or a header.
 *
 * @param epoch identifies one period in which a topic was in memory. For the events of an entity, it is 0 until
 *     the store is restored from a backup, and changes with each restore
 * @param sequenceNr increases within an epoch, but not always by one. For an event, it is the number in the journal
 */
public record FeedPosition(long epoch, long sequenceNr) {
    /** The position before the first event of an entity, or before the oldest message that a topic retains. */
    public static final FeedPosition START = new FeedPosition(0, 0);

    private static final Pattern TEXT = Pattern.compile("(?:([0-9a-f]{1,16})-)?([0-9]{1,18})(?:@[0-9a-f]{16})?");

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the sequence number is negative
     */
    public FeedPosition {
        if (sequenceNr < 0) {
            throw new InvalidInputException("the sequence number must not be negative, was " + sequenceNr);
        }
    }

    /**
     * Parses the result of {@link #toString}. It ignores the name of a source, which a browser adds in {@code Last-Event-ID}.
     *
     * @throws IllegalArgumentException if the text is not a position
     */
    public static FeedPosition parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new InvalidInputException(
                    "a position must look like 17 or 3fa9-17, was [" + Unicode.abbreviate(text, 40) + "]");
        }
        return new FeedPosition(
                parts.group(1) == null ? 0 : Long.parseUnsignedLong(parts.group(1), 16),
                Long.parseLong(parts.group(2)));
    }

    @Override
    public String toString() {
        return (epoch == 0 ? "" : Long.toHexString(epoch) + "-") + sequenceNr;
    }
}
