package dev.muster.persistence;

import java.time.Instant;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One event of one entity, as an {@link EventLog} gives it; or a gap: the news that the events of the entity up to this sequence number
 * were deleted before they could be read.
 *
 * @param persistenceId the entity's type and id, with {@code |} between them
 * @param sequenceNr its number among the events of the entity, from 1; without a gap each is one higher than the one before, or more where the
 *     entity has stored answers between them
 * @param storedAt when it was stored, by the clock of the node that did
 * @param offset go on from here after a restart
 * @param event what happened; asking a gap for it fails, so that nobody passes over one without wanting to
 */
public record EntityEvent<V>(
        String persistenceId,
        long sequenceNr,
        Instant storedAt,
        EventOffset offset,
        @Nullable V event) {

    /**
     * What happened.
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

    /** Whether events are missing here. */
    public boolean isGap() {
        return event == null;
    }

    /** The entity's id, without its type. */
    public String entityId() {
        return persistenceId.substring(persistenceId.indexOf('|') + 1);
    }

    /** The same each time the event comes, and no other has it: the entity and its number, as in {@code Order|17#3}. For those who must not count it twice. */
    public String key() {
        return persistenceId + "#" + sequenceNr;
    }

    /** The same with what a function makes of the event; a gap stays one. */
    public <W> EntityEvent<W> map(Function<? super V, ? extends W> function) {
        return new EntityEvent<>(
                persistenceId, sequenceNr, storedAt, offset, event == null ? null : function.apply(event));
    }
}
