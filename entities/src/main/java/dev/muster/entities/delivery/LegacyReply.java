package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.membership.wire.FrameReader;
import org.jspecify.annotations.Nullable;

/**
 * The reply to an outbox message whose handler had to wait before it could erase its entity. The releases up to bd94942b2
 * have stored it as a reminder whose request has an empty name, and have settled the message in the same write.
 */
public record LegacyReply(OutgoingMessage message, EncodedReply answer) {
    private static final int VERSION = 1;

    static boolean isStoredIn(Reminder reminder) {
        return reminder.request().name().isEmpty();
    }

    /** Decodes the reply that is stored in a reminder, or returns null if it is an ordinary reminder. */
    public static @Nullable LegacyReply fromReminder(Reminder reminder) {
        if (!isStoredIn(reminder)) {
            return null;
        }
        FrameReader in = new FrameReader(reminder.request().cbor().bytes(), VERSION);
        long number = in.readVarint();
        String tag = WireFields.readName(in);
        OutgoingMessage message = new OutgoingMessage(
                        number, WireFields.readEntityName(in), WireFields.readEncoded(in), tag)
                .withTraceContext(reminder.trace())
                .withContext(reminder.context());
        return new LegacyReply(message, WireFields.readReplyWithoutExtensions(in));
    }
}
