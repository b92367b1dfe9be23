package dev.muster.kafka;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * A place in a partition. Sources store its text, {@code offset@topicId.leaderEpoch}, so that format must stay readable.
 *
 * @param offset the next offset to read
 * @param topicId changes when the topic is deleted and created again
 * @param leaderEpoch that of the record before the offset, which lets a broker detect a truncation (KIP-320)
 */
record Position(long offset, String topicId, Optional<Integer> leaderEpoch) {
    private static final Pattern FORMAT = Pattern.compile("(\\d{1,18})@([\\w-]+)(?:\\.(\\d{1,9}))?");

    Position {
        leaderEpoch = leaderEpoch.filter(epoch -> epoch >= 0);
    }

    static boolean isValid(String text) {
        return FORMAT.matcher(text).matches();
    }

    static Position parse(String text) {
        Matcher parts = FORMAT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("The position [" + text + "] does not belong to a Kafka topic. Reset the"
                    + " source or rename it, if it has read another kind of log before.");
        }
        return new Position(
                Long.parseLong(parts.group(1)),
                parts.group(2),
                Optional.ofNullable(parts.group(3)).map(Integer::valueOf));
    }

    OffsetAndMetadata toKafka() {
        return new OffsetAndMetadata(offset, leaderEpoch, "");
    }

    @Override
    public String toString() {
        return leaderEpoch.isPresent() ? offset + "@" + topicId + "." + leaderEpoch.get() : offset + "@" + topicId;
    }
}
