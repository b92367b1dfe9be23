package dev.muster.sharding.bridge;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.storage.StoredEvent;

/** Measures journal payloads for the modules that cannot see their classes. */
public final class StoredSizes {
    private StoredSizes() {}

    /** Returns the encoded size of an entity's event, or 0 for any other payload. */
    public static int eventBytesOf(Object payload) {
        return payload instanceof StoredEvent stored
                ? stored.event().cbor().size() + ContextText.estimateBytes(stored.context())
                : 0;
    }
}
