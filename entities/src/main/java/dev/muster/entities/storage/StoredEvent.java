package dev.muster.entities.storage;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.RequestContext;
import org.jspecify.annotations.Nullable;

/** A journal entry that holds one encoded event, and the part of the request context that is stored with it. */
public record StoredEvent(String entityType, EncodedValue event, RequestContext context) implements Envelope {
    public StoredEvent(String entityType, EncodedValue event) {
        this(entityType, event, RequestContext.empty());
    }

    /** Returns the context of a journal payload, which is empty unless that is an event. */
    public static RequestContext contextOf(@Nullable Object payload) {
        return payload instanceof StoredEvent stored ? stored.context() : RequestContext.empty();
    }

    /** The context follows the type's name in the same field, which earlier releases read but do not use. */
    public void write(FrameWriter out) {
        out.writeString(context.isEmpty() ? entityType : entityType + "\n" + ContextText.encode(context));
        WireFields.write(event, out);
    }

    public static StoredEvent read(FrameReader in) {
        String header = WireFields.readName(in);
        int end = header.indexOf('\n');
        return end < 0
                ? new StoredEvent(header, WireFields.readEncoded(in))
                : new StoredEvent(
                        header.substring(0, end),
                        WireFields.readEncoded(in),
                        ContextText.decode(header.substring(end + 1)));
    }
}
