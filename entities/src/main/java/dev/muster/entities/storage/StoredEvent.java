package dev.muster.entities.storage;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.legacy.EventHeader;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.RequestContext;
import org.jspecify.annotations.Nullable;

/** A journal entry that holds one encoded event, and the part of the request context that is stored with it. */
public record StoredEvent(String entityType, EncodedValue event, RequestContext context) implements Envelope {
    private static final int CONTEXT = 1;
    private static final int LAST_TAG = CONTEXT;

    public StoredEvent(String entityType, EncodedValue event) {
        this(entityType, event, RequestContext.empty());
    }

    /** Returns the context of a journal payload, which is empty unless that is an event. */
    public static RequestContext contextOf(@Nullable Object payload) {
        return payload instanceof StoredEvent stored ? stored.context() : RequestContext.empty();
    }

    public void write(FrameWriter out) {
        WireFields.withContext(Extensions.NONE, CONTEXT, context).write(out);
        WireFields.write(event, out.writeString(entityType));
    }

    public static StoredEvent read(FrameReader in) {
        if (in.version() == 1) {
            EventHeader header = EventHeader.parse(WireFields.readName(in));
            return new StoredEvent(
                    header.entityType(), WireFields.readEncoded(in), ContextText.decode(header.context()));
        }
        RequestContext context = WireFields.contextIn(Extensions.read(in, LAST_TAG), CONTEXT);
        return new StoredEvent(WireFields.readName(in), WireFields.readEncoded(in), context);
    }
}
