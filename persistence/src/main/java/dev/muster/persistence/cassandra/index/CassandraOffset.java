package dev.muster.persistence.cassandra.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.EventOffset;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parsed form of a Cassandra {@link EventOffset}, such as {@code 1767225600/5@identity/Counter%7Cvisits}.
 *
 * @param storeId the identity of the store that issued the offset
 * @param second the second under which the event appears in the {@link EventIndex}
 * @param persistenceId the persistence id of the event, or empty for the start of the second
 * @param sequenceNr the sequence number of the event
 */
public record CassandraOffset(UUID storeId, long second, String persistenceId, long sequenceNr) {
    private static final Pattern FORMAT = Pattern.compile("([0-9]{1,18})/([0-9]{1,18})@([0-9a-f-]{36})/(\\S*)");

    public static CassandraOffset parse(EventOffset offset) {
        Matcher text = FORMAT.matcher(offset.text());
        if (!text.matches()) {
            throw new IllegalArgumentException("[" + offset.text() + "] is not a valid offset of a Cassandra store.");
        }
        return new CassandraOffset(
                UUID.fromString(text.group(3)),
                Long.parseLong(text.group(1)),
                URLDecoder.decode(text.group(4), UTF_8),
                Long.parseLong(text.group(2)));
    }

    public EventOffset toEventOffset() {
        return new EventOffset(
                second + "/" + sequenceNr + "@" + storeId + "/" + URLEncoder.encode(persistenceId, UTF_8));
    }
}
