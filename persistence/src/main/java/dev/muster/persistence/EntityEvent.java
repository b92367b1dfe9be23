package dev.muster.persistence;

import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.Unicode;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An event read from an {@link EventLog}, or a <em>gap</em>, which reports that the entity's events up to
 * {@code sequenceNr} were deleted before they could be read. Check {@link #isGap} before calling {@link #event}.
 *
 * @param <V> the type of the event
 * @param persistenceId the entity's type and id, separated by {@code |}
 * @param sequenceNr the position in the entity's journal, starting at 1. It increases from event to event, and skips
 *     the numbers of entries that are not events, such as stored replies
 * @param storedAt when the event was stored, by the writing node's clock on SQLite and the servers' clock on Cassandra
 * @param offset the offset from which to resume reading after this event
 * @param event the event, or null for a gap
 * @param context the keys of the request context that the entity has stored with the event, such as the user. It is
 *     empty for an event that is read directly from an {@link EventLog}
 * @param history identifies the last restore of the store before the event was stored, or is 0 if there was none. A
 *     restore assigns the sequence numbers of lost events again
 */
public record EntityEvent<V>(
        String persistenceId,
        long sequenceNr,
        Instant storedAt,
        EventOffset offset,
        @Nullable V event,
        Map<String, String> context,
        long history) {
    /** Creates an event of a store that was never restored. */
    public EntityEvent(
            String persistenceId,
            long sequenceNr,
            Instant storedAt,
            EventOffset offset,
            @Nullable V event,
            Map<String, String> context) {
        this(persistenceId, sequenceNr, storedAt, offset, event, context, 0);
    }

    /** Creates an event without a request context. */
    public EntityEvent(String persistenceId, long sequenceNr, Instant storedAt, EventOffset offset, @Nullable V event) {
        this(persistenceId, sequenceNr, storedAt, offset, event, Map.of());
    }

    /** Returns a copy with another request context. */
    public EntityEvent<V> withContext(Map<String, String> newContext) {
        return newContext.equals(context)
                ? this
                : new EntityEvent<>(persistenceId, sequenceNr, storedAt, offset, event, newContext, history);
    }

    /**
     * Returns the event. This method throws for a gap, so that missing events cannot be skipped by accident.
     *
     * @throws IllegalStateException if this is a gap
     */
    @Override
    public V event() {
        if (event == null) {
            throw new IllegalStateException("The events of [" + persistenceId + "] up to sequence number " + sequenceNr
                    + " were deleted before they could be read. Retain events for longer, or check isGap() to "
                    + "skip gaps.");
        }
        return event;
    }

    /** Returns whether this element stands for deleted events instead of containing an event. */
    public boolean isGap() {
        return event == null;
    }

    /** Returns the entity's id without the type prefix. */
    public String entityId() {
        return persistenceId.substring(persistenceId.indexOf('|') + 1);
    }

    /**
     * Returns a key for deduplication, such as {@code Order|17#3}. It consists of the persistence id, the sequence
     * number and any {@link #history}, so it is unique to the event and the same on every redelivery. It has at most 200 characters, as an
     * idempotency key must; a hash replaces the end of an id that is too long for that.
     */
    public String key() {
        return keyOf(persistenceId, sequenceNr, history);
    }

    /** Returns the {@link #key} for a position in a journal. Applications store keys, so this must never change. */
    @Internal
    public static String keyOf(String persistenceId, long sequenceNr, long history) {
        int maxLength = 200;
        String suffix = "#" + sequenceNr + (history == 0 ? "" : "@" + Long.toHexString(history));
        if (persistenceId.length() + suffix.length() <= maxLength) {
            return persistenceId + suffix;
        }
        String end = "~" + sha256(persistenceId) + suffix;
        return Unicode.truncate(persistenceId, maxLength - end.length()) + end;
    }

    private static String sha256(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("Every Java platform has SHA-256", impossible);
        }
    }

    /**
     * Returns a copy whose event is transformed by {@code function}. A gap remains a gap, and the function is not
     * called for it.
     */
    public <W> EntityEvent<W> map(Function<? super V, ? extends W> function) {
        return new EntityEvent<>(
                persistenceId,
                sequenceNr,
                storedAt,
                offset,
                event == null ? null : function.apply(event),
                context,
                history);
    }
}
