package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.FrameWriter;

/** Writes a {@link LegacyReply} as bd94942b2 has stored it. */
public final class LegacyReplies {
    private LegacyReplies() {}

    public static Reminder toReminder(LegacyReply reply) {
        OutgoingMessage message = reply.message();
        FrameWriter out = new FrameWriter(1).writeVarint(message.number()).writeString(message.tag());
        WireFields.write(message.to(), out);
        WireFields.write(message.message(), out);
        WireFields.writeWithoutExtensions(reply.answer(), out);
        return new Reminder("muster-reply-" + message.number(), 1, new EncodedValue("", new Cbor(out.toBytes())), "");
    }
}
