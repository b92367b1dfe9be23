package dev.muster.membership.legacy;

/**
 * The first field of a stored event, in which the text of its request context follows the name of its entity type.
 *
 * @param context empty if there is none
 */
public record EventHeader(String entityType, String context) {
    public static EventHeader parse(String header) {
        int end = header.indexOf('\n');
        return end < 0
                ? new EventHeader(header, "")
                : new EventHeader(header.substring(0, end), header.substring(end + 1));
    }
}
