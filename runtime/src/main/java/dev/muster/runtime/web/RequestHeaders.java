package dev.muster.runtime.web;

import dev.muster.runtime.http.RetryAge;
import java.time.Instant;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The unmodifiable headers of a {@link WebRequest}, which record whether its handler has read the idempotency key. */
final class RequestHeaders extends AbstractMap<String, String> {
    static final String KEY = "Idempotency-Key";

    private static final String LAST_EVENT_ID = "Last-Event-ID";

    private final Map<String, String> byName;
    private final @Nullable String lastEventId;
    private final Instant receivedAt = Instant.now();
    private volatile boolean wasKeyRead;
    private volatile boolean wasRead;

    RequestHeaders(Map<String, String> headers) {
        Map<String, String> ignoringCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        ignoringCase.putAll(headers);
        lastEventId = ignoringCase.get(LAST_EVENT_ID);
        ignoringCase.computeIfPresent(LAST_EVENT_ID, (name, id) -> SourceMarks.removeFrom(id));
        byName = Collections.unmodifiableMap(ignoringCase);
    }

    /** A retry's age counts back from its arrival, because it may then wait for a thread or in its handler. */
    Instant firstTried() {
        String age = byName.get(RetryAge.HEADER);
        return age == null ? Instant.now() : RetryAge.toFirstTried(age, receivedAt);
    }

    /** Returns a header as it has arrived. A handler sees the last event id without the name of its source. */
    @Nullable
    String getOriginal(String name) {
        return name.equals(LAST_EVENT_ID) ? lastEventId : byName.get(name);
    }

    boolean wasRead() {
        return wasRead;
    }

    boolean hasReadKey() {
        return wasKeyRead && containsKey(KEY);
    }

    boolean hasUnreadKey() {
        return !wasKeyRead && containsKey(KEY);
    }

    @Override
    public @Nullable String get(Object name) {
        wasRead = true;
        if (name instanceof String text && text.equalsIgnoreCase(KEY)) {
            wasKeyRead = true;
        }
        return byName.get(name);
    }

    @Override
    public boolean containsKey(Object name) {
        return byName.containsKey(name);
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {
        wasRead = true;
        return byName.entrySet();
    }
}
