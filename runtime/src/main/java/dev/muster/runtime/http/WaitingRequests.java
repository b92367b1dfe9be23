package dev.muster.runtime.http;

import dev.muster.membership.marker.GuardedBy;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The requests that have been answered with the offer of a socket, until a socket takes them. A request can be taken
 * once. If they exceed the limit, the oldest are dropped, and their pages ask again. Thread safe.
 */
final class WaitingRequests {
    /** Longer than a page waits for its socket to open. */
    static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int ENTRY_BYTES = 256;

    private final long maxBytes;

    @GuardedBy("this")
    private final Map<String, Waiting> byKey = new LinkedHashMap<>();

    @GuardedBy("this")
    private long bytes;

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Waiting(byte[] request, long sinceNanos) {}

    WaitingRequests(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized void put(String key, byte[] request, long nowNanos) {
        byKey.put(key, new Waiting(request, nowNanos));
        bytes += ENTRY_BYTES + request.length;
        dropOldest(nowNanos);
    }

    /** Returns null if the key is unknown, has been used or has expired. */
    synchronized byte @Nullable [] take(String key, long nowNanos) {
        dropOldest(nowNanos);
        Waiting taken = byKey.remove(key);
        if (taken == null) {
            return null;
        }
        bytes -= ENTRY_BYTES + taken.request.length;
        return taken.request;
    }

    @GuardedBy("this")
    private void dropOldest(long nowNanos) {
        for (Iterator<Waiting> all = byKey.values().iterator(); all.hasNext(); ) {
            Waiting oldest = all.next();
            if (bytes <= maxBytes && nowNanos - oldest.sinceNanos < LIFETIME_NANOS) {
                return;
            }
            all.remove();
            bytes -= ENTRY_BYTES + oldest.request.length;
        }
    }
}
