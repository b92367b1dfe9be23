package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The stored form of {@link RepliesArchived}: the name of a removed reminder, which 439c92586 ignores. */
final class RepliesArchivedText {
    private static final String PREFIX = "muster-replies ";
    private static final String NUMBER = "(-?[0-9]{1,19}) ";
    private static final Pattern FORM = Pattern.compile(
            PREFIX + NUMBER + "(?:-|([0-9a-f-]{36}) " + NUMBER + "(-?[0-9]{1,19})) " + NUMBER + "(.*)", Pattern.DOTALL);

    private RepliesArchivedText() {}

    static String encode(RepliesArchived entry) {
        ArchiveHead head = entry.head();
        return PREFIX + entry.lostBeforeMillis() + " "
                + (head == null ? "-" : head.secret() + " " + head.number() + " " + head.latestFirstTriedMillis())
                + " " + entry.lastRepliedAtMillis() + " " + entry.lastKey();
    }

    /** Returns null for the name of an ordinary reminder. */
    static @Nullable RepliesArchived decode(String name) {
        Matcher parts = name.startsWith(PREFIX) ? FORM.matcher(name) : null;
        if (parts == null || !parts.matches()) {
            return null;
        }
        try {
            ArchiveHead head = parts.group(2) == null
                    ? null
                    : new ArchiveHead(
                            UUID.fromString(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            Long.parseLong(parts.group(4)));
            return new RepliesArchived(
                    Long.parseLong(parts.group(1)), head, parts.group(6), Long.parseLong(parts.group(5)));
        } catch (IllegalArgumentException ordinaryName) {
            return null;
        }
    }
}
