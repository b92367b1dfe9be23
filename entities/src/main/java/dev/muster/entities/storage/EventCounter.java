package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts the user's events in an entity's journal, to decide how much of it can be deleted. Stored replies, messages
 * and reminders take sequence numbers, too, so a sequence number is not a count of events.
 *
 * <p>The count is kept as a few checkpoints, each a sequence number and the number of events up to it. Between two
 * checkpoints the positions of the events are unknown, and the result errs toward keeping more.
 *
 * <p>The checkpoints are an extension of a snapshot's delivery state. A journal that has only ever held events needs none,
 * and its snapshots have an empty delivery state. Not thread safe.
 */
@Pure
final class EventCounter {
    private static final int CHECKPOINTS_PER_RETENTION = 20;

    private final long keptEvents;
    private final List<Checkpoint> checkpoints = new ArrayList<>(2);
    private long sequenceNr;
    private long totalEvents;
    private boolean hasOnlyEvents = true;

    private record Checkpoint(long sequenceNr, long events) {}

    /** Starts with an empty journal whose first entry will follow {@code sequenceNr}. */
    EventCounter(long keptEvents, long sequenceNr) {
        this.keptEvents = keptEvents;
        this.sequenceNr = sequenceNr;
        checkpoints.add(new Checkpoint(sequenceNr, 0));
    }

    /** Restores the count from the checkpoints in a snapshot. */
    static EventCounter restore(long keptEvents, long sequenceNr, DeliveryRecord deliveryState) {
        if (deliveryState.isEmpty()) {
            EventCounter count = new EventCounter(keptEvents, 0);
            count.sequenceNr = sequenceNr;
            count.totalEvents = sequenceNr;
            return count;
        }
        // Without checkpoints the earlier entries are unknown. Counting them as one event keeps them until enough
        // follow.
        EventCounter count = new EventCounter(keptEvents, sequenceNr);
        count.totalEvents = 1;
        count.checkpoints.set(0, new Checkpoint(sequenceNr, 1));
        count.hasOnlyEvents = false;
        List<Checkpoint> stored = new ArrayList<>();
        FrameReader counts = deliveryState.extensions().find(DeliveryRecord.EVENT_COUNTS);
        while (counts != null && counts.remaining() > 0) {
            stored.add(new Checkpoint(counts.readVarint(), counts.readVarint()));
        }
        if (!stored.isEmpty()) {
            count.checkpoints.clear();
            count.checkpoints.addAll(stored.subList(0, Math.max(1, stored.size() - 1)));
            count.totalEvents = stored.get(stored.size() - 1).events();
        }
        return count;
    }

    /** Counts the next entry of the journal. */
    void add(long entryNr, boolean isEvent) {
        if (isEvent && !hasOnlyEvents && totalEvents == lastCheckpoint().events()) {
            // Only delivery-state entries lie between the checkpoint and this event.
            checkpoints.set(checkpoints.size() - 1, new Checkpoint(entryNr - 1, totalEvents));
        }
        hasOnlyEvents &= isEvent;
        sequenceNr = entryNr;
        totalEvents += isEvent ? 1 : 0;
        if (!hasOnlyEvents
                && totalEvents - lastCheckpoint().events() >= Math.max(1, keptEvents / CHECKPOINTS_PER_RETENTION)) {
            checkpoints.add(new Checkpoint(sequenceNr, totalEvents));
            while (checkpoints.size() > 1 && totalEvents - checkpoints.get(1).events() >= keptEvents) {
                checkpoints.remove(0);
            }
        }
    }

    /** Returns the highest sequence number that can be deleted while enough events remain, or 0. */
    long deletableUpTo() {
        if (keptEvents == Long.MAX_VALUE) {
            return 0;
        }
        long surplus = Math.max(0, totalEvents - keptEvents);
        if (surplus == totalEvents) {
            return sequenceNr;
        }
        long to = 0;
        for (Checkpoint checkpoint : checkpoints) {
            if (checkpoint.events() <= surplus) {
                // A journal entry holds at most one event, so deleting n entries after the checkpoint deletes at most n
                // events.
                to = checkpoint.sequenceNr() + surplus - checkpoint.events();
            }
        }
        return to;
    }

    /**
     * Returns the delivery state to store in a snapshot at the current position, with the checkpoints added if they
     * are needed.
     */
    DeliveryRecord addCheckpointsTo(DeliveryRecord deliveryState) {
        boolean isImplied = deliveryState.isEmpty() ? hasOnlyEvents : keptEvents == Long.MAX_VALUE;
        if (isImplied) {
            return deliveryState;
        }
        return deliveryState.withExtensions(deliveryState
                .extensions()
                .with(Extension.optional(DeliveryRecord.EVENT_COUNTS, out -> {
                    checkpoints.forEach(checkpoint ->
                            out.writeVarint(checkpoint.sequenceNr()).writeVarint(checkpoint.events()));
                    out.writeVarint(sequenceNr).writeVarint(totalEvents);
                })));
    }

    private Checkpoint lastCheckpoint() {
        return checkpoints.get(checkpoints.size() - 1);
    }
}
