package dev.muster.runtime.web;

import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.sharding.bridge.OutsideCalls;
import java.time.Instant;
import java.util.AbstractMap;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The unmodifiable headers of a {@link WebRequest}, which record whether its handler has used the idempotency key.
 *
 * <p>An open stream keeps its request for the access checks, so the headers are in arrays, which are small.
 */
final class RequestHeaders extends AbstractMap<String, String> {

    private static final String LAST_EVENT_ID = "Last-Event-ID";

    /** Sorted regardless of case. */
    private final String[] names;

    private final String[] values;
    private final @Nullable String lastEventId;
    private final Instant receivedAt = Instant.now();
    private volatile boolean isProtectedByKey;

    RequestHeaders(Map<String, String> headers) {
        Map<String, String> ignoringCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        ignoringCase.putAll(headers);
        lastEventId = ignoringCase.get(LAST_EVENT_ID);
        ignoringCase.computeIfPresent(LAST_EVENT_ID, (name, id) -> SourceMarks.removeFrom(id));
        names = ignoringCase.keySet().toArray(String[]::new);
        values = ignoringCase.values().toArray(String[]::new);
    }

    private int indexOf(Object name) {
        return Arrays.binarySearch(names, (String) name, String.CASE_INSENSITIVE_ORDER);
    }

    private @Nullable String find(Object name) {
        int index = indexOf(name);
        return index < 0 ? null : values[index];
    }

    /** Throws {@link HttpProblem} if the request has no valid key. */
    OutsideCalls.Key requireKey() {
        OutsideCalls.Key key;
        try {
            key = IdempotencyHeaders.read(this::get, receivedAt);
        } catch (IllegalArgumentException malformed) {
            throw new HttpProblem(400, String.valueOf(malformed.getMessage()));
        }
        if (key == null) {
            throw new HttpProblem(400, IdempotencyHeaders.MISSING_KEY);
        }
        return key;
    }

    /** Returns a header as it has arrived. A handler sees the last event id without the name of its source. */
    @Nullable
    String getOriginal(String name) {
        return name.equals(LAST_EVENT_ID) ? lastEventId : find(name);
    }

    /** Returns whether the handler has passed the key to an entity, and has not failed in a way that no key covers. */
    boolean isProtectedByKey() {
        return isProtectedByKey;
    }

    void setProtectedByKey(boolean isProtected) {
        isProtectedByKey = isProtected;
    }

    @Override
    public @Nullable String get(Object name) {
        return find(name);
    }

    @Override
    public boolean containsKey(Object name) {
        return indexOf(name) >= 0;
    }

    @Override
    public Set<Map.Entry<String, String>> entrySet() {

        Map<String, String> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (int index = 0; index < names.length; index++) {
            copy.put(names[index], values[index]);
        }
        return Collections.unmodifiableMap(copy).entrySet();
    }
}
