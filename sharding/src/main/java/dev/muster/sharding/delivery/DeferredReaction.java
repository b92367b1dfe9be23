package dev.muster.sharding.delivery;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.WireFields;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a stored message whose {@code onReply} or {@code onRejected} handler has to wait, because it erases the
 * entity while other messages are in flight. The reply is stored as a reminder and the message is settled in the same
 * write, so the messages behind it can leave.
 *
 * <p>The reminder's request has the empty name, which no user request can have. An earlier release keeps such a
 * reminder and logs that it cannot read it.
 */
public record DeferredReaction(Outgoing message, Answer answer) {
    private static final int VERSION = 1;

    public Reminder toReminder(long dueMillis) {
        FrameWriter out = new FrameWriter(VERSION).varint(message.number()).string(message.tag());
        WireFields.write(message.to(), out);
        WireFields.write(message.message(), out);
        WireFields.write(answer, out);
        Encoded request = new Encoded("", new Cbor(out.toBytes()));
        return new Reminder("muster-reply-" + message.number(), dueMillis, request, "", message.trace());
    }

    /** Returns null for an ordinary reminder. */
    public static @Nullable DeferredReaction of(Reminder reminder) {
        if (!reminder.request().name().isEmpty()) {
            return null;
        }
        FrameReader in = new FrameReader(reminder.request().cbor().bytes(), VERSION);
        long number = in.varint();
        String tag = WireFields.name(in);
        Outgoing message = new Outgoing(number, WireFields.entity(in), WireFields.encoded(in), tag, reminder.trace());
        return new DeferredReaction(message, WireFields.answer(in));
    }
}
