package dev.muster.sharding.bridge;

import dev.muster.sharding.core.storage.StoredEvent;

/** Names journal payloads without decoding them, which runs no user code and also works for an unreadable event. */
public final class StoredEventNames {
    private StoredEventNames() {}

    /** Returns the wire name under which an event was stored, or the class name of any other payload. */
    public static String nameOf(Object stored) {
        return stored instanceof StoredEvent event
                ? event.event().name()
                : stored.getClass().getSimpleName();
    }
}
