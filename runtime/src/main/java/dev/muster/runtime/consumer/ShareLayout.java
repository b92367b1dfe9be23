package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * The way in which a consumer divides the slices of the event log among its shares. An offset is valid only for the
 * slices that it was read from, so every stored offset records its layout in a prefix. A release that supports only
 * {@link #RANGES} rejects the other prefix instead of skipping events.
 */
enum ShareLayout {
    /** Each share reads 64 adjacent slices. Consecutive entity ids end up in only a few shares. */
    RANGES(""),
    /** Each share reads every 16th slice, which spreads consecutive entity ids across all shares. */
    STRIPES("striped:");

    private final String prefix;

    ShareLayout(String prefix) {
        this.prefix = prefix;
    }

    /** Returns the layout of a stored offset, or null if the share has not started. */
    static @Nullable ShareLayout fromStoredOffset(EventOffset stored) {
        if (stored.equals(EventOffset.START)) {
            return null;
        }
        return stored.text().startsWith(STRIPES.prefix) ? STRIPES : RANGES;
    }

    /** Converts an offset of the event log to its stored form. */
    EventOffset toStoredOffset(EventOffset logOffset) {
        return new EventOffset(prefix + logOffset.text());
    }

    EventOffset toLogOffset(EventOffset stored) {
        return new EventOffset(stored.text().substring(prefix.length()));
    }

    Source<EntityEvent<Object>, NotUsed> readEvents(
            EventLog eventLog, String entityType, int share, EventOffset stored) {
        EventOffset after = toLogOffset(stored);
        return this == STRIPES
                ? eventLog.stripe(entityType, share, ShareId.SHARE_COUNT, after)
                : eventLog.events(entityType, Slices.share(share, ShareId.SHARE_COUNT), after);
    }
}
