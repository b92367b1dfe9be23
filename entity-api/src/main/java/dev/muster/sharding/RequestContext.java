package dev.muster.sharding;

import dev.muster.membership.marker.Internal;
import dev.muster.membership.threads.CurrentContext;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A small, immutable map of strings that travels with a request, such as the user, the tenant and a correlation id.
 *
 * <pre>{@code
 * RequestContext context = RequestContext.of("user", "ann").with("tenant", "acme");
 * node.entity(Account.class, "17").withContext(context).ask(new Deposit(500));
 *
 * // In the handler:
 * String user = RequestContext.current().get("user").orElse("unknown");
 * }</pre>
 *
 * <p>A request carries the context of its {@linkplain EntityRef#withContext reference}. Inside a handler or a step, a
 * reference without one takes the {@linkplain #current current context}, which is that of the request being handled.
 * It therefore passes on to the asks, tells, pipes, outbox messages, one-time timers and one-time reminders that the
 * handler starts. A workflow keeps the context of the request that started it.
 *
 * <p>The entries identify the caller: an {@linkplain EntityRef#once(String) idempotency key} belongs to the context that
 * has used it first. Add an entry that can differ between a request and its retry with {@link #withIncidental}.
 *
 * <p>Outbox messages, reminders and workflows store their context, so it must not contain secrets. A context has at
 * most {@value #MAX_BYTES} bytes of UTF-8, where each entry counts two bytes more than its key and its value.
 */
public final class RequestContext {
    /** The size limit of a context. */
    public static final int MAX_BYTES = 600;

    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final String INCIDENTAL_KEYS = "muster.incidental";
    private static final RequestContext EMPTY = new RequestContext(new TreeMap<>());

    private final SortedMap<String, String> entries;

    private RequestContext(SortedMap<String, String> entries) {
        this.entries = Collections.unmodifiableSortedMap(entries);
    }

    /** Returns the context without entries, which is that of a request whose sender has set none. */
    public static RequestContext empty() {
        return EMPTY;
    }

    /** Returns a context with one entry; see {@link #with}. */
    public static RequestContext of(String key, String value) {
        return EMPTY.with(key, value);
    }

    /** Returns a context with the entries of a map; see {@link #with}. */
    public static RequestContext of(Map<String, String> entries) {
        SortedMap<String, String> copy = new TreeMap<>();
        int bytes = 0;
        for (Map.Entry<String, String> entry : entries.entrySet()) {
            String key = requireValidKey(entry.getKey());
            String value = requireValidValue(key, entry.getValue());
            copy.put(key, value);
            bytes += key.length() + value.getBytes(StandardCharsets.UTF_8).length + 2;
            if (bytes > MAX_BYTES) {
                throw new IllegalArgumentException("a request context must have at most " + MAX_BYTES
                        + " bytes, had at least " + bytes + " with the keys " + copy.keySet());
            }
        }
        return copy.isEmpty() ? EMPTY : new RequestContext(copy);
    }

    /**
     * Returns the context of the handler or step that the calling thread is running. That is the request's in a handler, in
     * its {@code thenReply} and {@code thenRun} functions, in {@code pipeBlocking} and in the callbacks that it attaches to
     * Muster's stages, and the workflow's in a step or a call. It is empty in {@code apply}, in {@code onActivate} and
     * outside Muster.
     *
     * @throws IllegalStateException if the thread is serving a signed-in user's web request, whose context must come from
     *     a reference
     */
    public static RequestContext current() {
        Object current = CurrentContext.get();
        if (current instanceof CurrentContext.Unavailable unavailable) {
            throw new IllegalStateException(unavailable.reason());
        }
        return current instanceof RequestContext context ? context : EMPTY;
    }

    /**
     * Returns a copy with an entry, which replaces any other with that key.
     *
     * @param key 1 to 64 ASCII letters, digits, dots, hyphens or underscores
     * @param value any text without control characters and line separators
     * @throws IllegalArgumentException if one of them has another form, or the context would be too large
     */
    public RequestContext with(String key, String value) {
        Map<String, String> copy = new LinkedHashMap<>(entries);
        copy.put(key, value);
        return of(copy);
    }

    /**
     * Like {@link #with}, for an entry that does not identify the caller, such as a correlation id. A retry with an
     * idempotency key may then have another value for it, or none. The entry {@code muster.incidental} lists the keys of
     * such entries, so that the declaration travels with the context.
     */
    public RequestContext withIncidental(String key, String value) {
        Set<String> keys = incidentalKeys();
        keys.add(key);
        return with(key, value).with(INCIDENTAL_KEYS, String.join(",", keys));
    }

    /** Returns the entries that identify the caller. */
    @Internal
    public RequestContext withoutIncidental() {
        if (!entries.containsKey(INCIDENTAL_KEYS)) {
            return this;
        }
        Set<String> identifying = new TreeSet<>(entries.keySet());
        identifying.removeAll(incidentalKeys());
        identifying.remove(INCIDENTAL_KEYS);
        return only(identifying);
    }

    private Set<String> incidentalKeys() {
        String listed = entries.get(INCIDENTAL_KEYS);
        return listed == null ? new TreeSet<>() : new TreeSet<>(List.of(listed.split(",", -1)));
    }

    /** Returns a copy that has only those of its entries whose keys are given. An incidental entry stays incidental. */
    public RequestContext only(Collection<String> keys) {
        SortedMap<String, String> kept = new TreeMap<>(entries);
        boolean keepsIncidental = entries.containsKey(INCIDENTAL_KEYS) && !Collections.disjoint(incidentalKeys(), keys);
        kept.keySet().removeIf(key -> !keys.contains(key) && !(keepsIncidental && key.equals(INCIDENTAL_KEYS)));
        return kept.isEmpty() ? EMPTY : kept.size() == entries.size() ? this : new RequestContext(kept);
    }

    /** Returns the value for a key, or an empty value if the context does not have it. */
    public Optional<String> get(String key) {
        return Optional.ofNullable(entries.get(key));
    }

    /** Returns the entries in the order of their keys. The map is unmodifiable. */
    public Map<String, String> asMap() {
        return entries;
    }

    /** Returns whether the context has no entries. */
    @SuppressWarnings("ReferenceEquality") // There is only one empty context.
    public boolean isEmpty() {
        return this == EMPTY;
    }

    /** Runs a handler, a step or other code of Muster's with this context as the current one, and returns its result. */
    @Internal
    public <T extends @Nullable Object> T runAsCurrent(Supplier<T> code) {
        Object previous = CurrentContext.replace(isEmpty() ? null : this);
        try {
            return code.get();
        } finally {
            CurrentContext.replace(previous);
        }
    }

    /** Checks the form of a key, and returns it. */
    @Internal
    public static String requireValidKey(String key) {
        if (!KEY.matcher(Objects.requireNonNull(key, "the key of a request context must not be null"))
                .matches()) {
            throw new IllegalArgumentException("the key of a request context must have 1 to 64 ASCII letters, digits,"
                    + " dots, hyphens or underscores, was [" + Unicode.abbreviate(key, 64) + "]");
        }
        return key;
    }

    private static String requireValidValue(String key, @Nullable String value) {
        if (value == null) {
            throw new NullPointerException("the value of [" + key + "] in a request context must not be null");
        } else if (value.chars().anyMatch(next -> Character.isISOControl(next) || next == 0x2028 || next == 0x2029)) {
            throw new InvalidInputException(
                    "the value of [" + key + "] in a request context must not contain control characters");
        }
        return Unicode.requireWellFormed("the value of a request context", value);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RequestContext that && entries.equals(that.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    @Override
    public String toString() {
        return entries.toString();
    }
}
