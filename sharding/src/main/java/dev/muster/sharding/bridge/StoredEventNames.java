package dev.muster.sharding.bridge;

import dev.muster.entities.storage.StoredEvent;
import java.util.Map;

/** Describes journal payloads without decoding them, which runs no user code and also works for an unreadable event. */
public final class StoredEventNames {
    private StoredEventNames() {}

    /** Returns the request context that is stored with an event, and no entries for any other payload. */
    public static Map<String, String> contextOf(Object stored) {
        return StoredEvent.contextOf(stored).asMap();
    }

    /** Returns the wire name under which an event was stored, or the class name of any other payload. */
    public static String nameOf(Object stored) {
        return stored instanceof StoredEvent event
                ? event.event().name()
                : stored.getClass().getSimpleName();
    }
}
