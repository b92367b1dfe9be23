package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.FrameReader;
import java.util.List;

/** Encodes the journal entries of a {@link JournalErasure}, which are delivery records with further extensions. */
public final class ErasureEntries {
    private static final int MIN_EVENT_BYTES = 4;

    private ErasureEntries() {}

    /** Returns the entry that erases everything before it, and keeps only a tombstone. */
    static StoredDeliveryState erasure(DeliveryRecord tombstone) {
        return new StoredDeliveryState(withFlag(tombstone, DeliveryRecord.ERASURE));
    }

    public static boolean isErasure(Object payload) {
        return hasFlag(payload, DeliveryRecord.ERASURE);
    }

    /** Returns the entry with which a new entity takes over its delivery state from the {@link TombstoneJournal}. */
    static StoredDeliveryState revival(DeliveryRecord deliveryState) {
        return new StoredDeliveryState(withFlag(deliveryState, DeliveryRecord.REVIVAL));
    }

    static boolean isRevival(Object payload) {
        return hasFlag(payload, DeliveryRecord.REVIVAL);
    }

    /** Adds events to a record, where no reader of the event log sees them. */
    static DeliveryRecord withhold(DeliveryRecord record, List<StoredEvent> events) {
        return record.withExtensions(record.extensions()
                .with(Extension.required(DeliveryRecord.WITHHELD_EVENTS, out -> {
                    out.writeVarint(events.size());
                    events.forEach(event -> event.write(out));
                })));
    }

    /** Returns the events that a journal entry holds, whether it is an event or has withheld some. */
    public static List<StoredEvent> eventsIn(Object payload) {
        if (payload instanceof StoredEvent event) {
            return List.of(event);
        }
        FrameReader in = payload instanceof StoredDeliveryState stored
                ? stored.part().extensions().find(DeliveryRecord.WITHHELD_EVENTS)
                : null;
        return in == null ? List.of() : in.readList(Integer.MAX_VALUE, MIN_EVENT_BYTES, StoredEvent::read);
    }

    private static DeliveryRecord withFlag(DeliveryRecord record, int tag) {
        return record.withExtensions(record.extensions().with(Extension.required(tag, out -> {})));
    }

    private static boolean hasFlag(Object payload, int tag) {
        return payload instanceof StoredDeliveryState stored
                && stored.part().extensions().find(tag) != null;
    }
}
