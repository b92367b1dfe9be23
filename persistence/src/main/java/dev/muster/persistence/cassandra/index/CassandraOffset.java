package dev.muster.persistence.cassandra.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.EventOffset;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a reader has come in one store, as an offset: {@code 1767225600/5@identity/Counter%7Cvisits}.
 *
 * @param second under which the event is listed in the {@link EventIndex}
 * @param persistenceId whose event it was; empty before the first
 * @param sequenceNr which event it was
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
