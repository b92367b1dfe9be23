package dev.muster.runtime.consumer;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import org.jspecify.annotations.Nullable;

/**
 * The way in which a consumer divides the slices of the event log among its shares. An offset is valid only for the
 * slices that it was read from, so every stored offset records its layout in a prefix. A release that supports only
 * {@link #RANGES} rejects the other prefix instead of skipping events.
 *
 * <p>In the same way, the offsets of a consumer that handles erasures have a mark, which stops a release without that
 * handler from passing an erasure. The mark follows the prefix, so that such a release still votes for the right layout.
 */
enum ShareLayout {
    /** Each share reads 64 adjacent slices. Consecutive entity ids end up in only a few shares. */
    RANGES(""),
    /** Each share reads every 16th slice, which spreads consecutive entity ids across all shares. */
    STRIPES("striped:");

    private static final String ERASURES_MARK = "erasures:";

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

    /** Returns whether only a definition that handles erasures may continue from a stored offset. */
    static boolean requiresErasures(EventOffset stored) {
        ShareLayout layout = fromStoredOffset(stored);
        return layout != null && stored.text().startsWith(ERASURES_MARK, layout.prefix.length());
    }

    /** Converts an offset of the event log to its stored form. */
    EventOffset toStoredOffset(EventOffset logOffset, boolean requiresErasures) {
        return new EventOffset(prefix + (requiresErasures ? ERASURES_MARK : "") + logOffset.text());
    }

    EventOffset toLogOffset(EventOffset stored) {
        return new EventOffset(
                stored.text().substring(prefix.length() + (requiresErasures(stored) ? ERASURES_MARK.length() : 0)));
    }

    /** Returns the index of the share that reads an entity's events. */
    int shareOf(String persistenceId) {
        int slice = Slices.of(persistenceId);
        return this == STRIPES ? slice % ShareId.SHARE_COUNT : slice / (Slices.COUNT / ShareId.SHARE_COUNT);
    }
}
