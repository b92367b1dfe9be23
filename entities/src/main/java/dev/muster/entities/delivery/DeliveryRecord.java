package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.membership.wire.Extensions;
import java.util.List;

/**
 * The stored form of a {@link DeliveryState}. A record stored with a state contains the whole delivery state, and one
 * stored with events contains only the changes.
 *
 * @param evictedBeforeMillis the replies to keys first tried before this time may have been evicted; 0 if none were
 * @param entries the changes to the outbox, the inbox and the reminders, in the order in which they apply
 * @param extensions what only a snapshot has, and what a newer release has added
 */
public record DeliveryRecord(
        long evictedBeforeMillis, List<StoredReply> replies, List<DeliveryEntry> entries, Extensions extensions) {
    public static final DeliveryRecord EMPTY = new DeliveryRecord(0, List.of(), List.of());

    /** The tag of a snapshot's extension with the sequence number of the last erasure. */
    public static final int ERASED_AT = 1;

    /** The tag of a snapshot's extension with pairs of a sequence number and the number of events up to it. */
    public static final int EVENT_COUNTS = 2;

    // The extensions that are decoded to entries.
    static final int PROCESS_CONTEXT = 3;
    static final int PIPE_EPOCH = 4;
    static final int ARCHIVE = 5;
    static final int MESSAGES_ORPHANED = 6;
    static final int LEGACY_ERASURES = 7;

    /** The tag of a journal entry that erases all earlier ones. */
    public static final int ERASURE = 8;

    /** The tag of a journal entry that takes over from a tombstone. */
    public static final int REVIVAL = 9;

    /** The tag of an extension with events that have to wait for the end of an erasure. */
    public static final int WITHHELD_EVENTS = 10;

    /** The tag of a snapshot's extension with the hash of the code that computed its state. */
    public static final int APPLY_CODE = 11;

    static final int LAST_TAG = APPLY_CODE;

    private static final int ENTRY_OVERHEAD_BYTES = 200;

    public DeliveryRecord {
        replies = List.copyOf(replies);
        entries = List.copyOf(entries);
    }

    /** Creates a record without extensions. */
    public DeliveryRecord(long evictedBeforeMillis, List<StoredReply> replies, List<DeliveryEntry> entries) {
        this(evictedBeforeMillis, replies, entries, Extensions.NONE);
    }

    public DeliveryRecord withExtensions(Extensions replacement) {
        return replacement.equals(extensions)
                ? this
                : new DeliveryRecord(evictedBeforeMillis, replies, entries, replacement);
    }

    /** Returns the extensions that this release does not know. */
    public Extensions skipped() {
        return extensions.above(LAST_TAG);
    }

    public static DeliveryRecord ofReply(StoredReply storedReply) {
        return new DeliveryRecord(0, List.of(storedReply), List.of());
    }

    /** Returns roughly how much heap the record takes. */
    public long estimatedBytes() {
        long bytes = 0;
        for (StoredReply reply : replies) {
            bytes += reply.estimatedBytes();
        }
        for (DeliveryEntry entry : entries) {
            bytes += ENTRY_OVERHEAD_BYTES + payloadBytesOf(entry) + ContextText.estimateBytes(entry.context());
        }
        return bytes;
    }

    private static long payloadBytesOf(DeliveryEntry entry) {
        if (entry instanceof DeliveryEntry.OutgoingMessage outgoing) {
            return outgoing.message().cbor().size();
        } else if (entry instanceof DeliveryEntry.HandledMessage handled) {
            return handled.answer().value().size();
        } else if (entry instanceof DeliveryEntry.Reminder reminder) {
            return reminder.request().cbor().size();
        }
        return 0;
    }

    public boolean isEmpty() {
        return equals(EMPTY);
    }
}
