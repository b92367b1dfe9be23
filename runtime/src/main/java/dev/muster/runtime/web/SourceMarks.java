package dev.muster.runtime.web;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Adds the name of a feed to the position that one client resumes from.
 *
 * <p>Applications read the id of an event as a position, so it must remain one. A mark follows the event: a message with only an id, such as {@code 17@5c1f0e6b2a9d3f47}. A browser dispatches nothing for it, but sends that id when it reconnects.
 */
final class SourceMarks {
    static final String SEPARATOR = "@";

    enum Frequency {
        /** For programs, which may parse every id. */
        NEVER,
        /** For {@code muster-events.js}, which keeps the source. */
        ONCE,
        /** For an {@code EventSource}, which keeps only the last id. */
        ALWAYS
    }

    private final Frequency frequency;
    private volatile @Nullable String source;

    SourceMarks(@Nullable String source, Frequency frequency) {
        this.source = frequency == Frequency.NEVER ? null : source;
        this.frequency = frequency;
    }

    /** Returns a digest, because an entity's id may be long, private or invalid in a header. Browsers keep it across releases. */
    static String digest(String sourceName) {
        return Long.toHexString(UUID.nameUUIDFromBytes(sourceName.getBytes(StandardCharsets.UTF_8))
                .getLeastSignificantBits());
    }

    static String removeFrom(String id) {
        return id.replaceFirst(SEPARATOR + "[0-9a-f]{16}$", "");
    }

    /** Returns the mark to send after an event, if any. Calls are serial. */
    @Nullable
    ServerSentEvent after(ServerSentEvent event) {
        String name = source;
        if (name == null || event.id() == null) {
            return null;
        }
        if (frequency == Frequency.ONCE) {
            source = null;
        }
        return new ServerSentEvent(event.id() + SEPARATOR + name, null, null, null);
    }
}
