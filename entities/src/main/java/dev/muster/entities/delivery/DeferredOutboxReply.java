package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import org.jspecify.annotations.Nullable;

/**
 * The reply to an outbox message whose {@code onReply} or {@code onRejected} handler has to wait, because the handler
 * erases the entity while other messages are in flight. The reply is stored as a reminder and the message is settled in
 * the same write, so that the messages queued behind it can be sent.
 *
 * <p>The reminder's request has an empty name, which no user request can have.
 */
public record DeferredOutboxReply(OutgoingMessage message, EncodedReply answer) {
    private static final int VERSION = 1;

    public Reminder toReminder(long dueMillis) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(message.number()).writeString(message.tag());
        WireFields.write(message.to(), out);
        WireFields.write(message.message(), out);
        WireFields.writeWithoutExtensions(answer, out);
        EncodedValue request = new EncodedValue("", new Cbor(out.toBytes()));
        return new Reminder(
                reminderNameOf(message), dueMillis, request, "", message.trace(), message.context(), Extensions.NONE);
    }

    public static String reminderNameOf(OutgoingMessage message) {
        return "muster-reply-" + message.number();
    }

    static boolean isStoredIn(Reminder reminder) {
        return reminder.request().name().isEmpty();
    }

    /** Decodes the reply that is stored in a reminder, or returns null if it is an ordinary reminder. */
    public static @Nullable DeferredOutboxReply fromReminder(Reminder reminder) {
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
        return new DeferredOutboxReply(message, WireFields.readReplyWithoutExtensions(in));
    }
}
