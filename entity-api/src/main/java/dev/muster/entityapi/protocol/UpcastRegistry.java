package dev.muster.entityapi.protocol;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Collects the upcasts, downcasts and apply version that an entity's constructor declares for its events, state and
 * requests. Not thread safe.
 */
public final class UpcastRegistry {
    private final Map<Class<?>, Function<Object, Object>> eventUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, Function<Object, Object>> stateUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, RequestUpcast> requestUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, Downcast> requestDowncasts = new LinkedHashMap<>();

    /** Is 0 unless the entity declares it. */
    private int applyVersion;

    /** The downcasts of events and the state, keyed by the current class. */
    private final Map<Class<?>, Downcast> downcasts = new LinkedHashMap<>();

    /** Converts a current event, state or request to the class {@code legacy}. */
    record Downcast(Class<?> legacy, Function<Object, Object> function) {}

    /** Registers how an event or state is stored while some members can read only its legacy version. */
    public void addDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (downcasts.putIfAbsent(current, new Downcast(legacy, downcast)) != null) {
            throw new IllegalStateException(current.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** Returns the downcasts of events and the state, keyed by the current class. */
    Map<Class<?>, Downcast> downcasts() {
        return downcasts;
    }

    /** Converts a legacy version of a request to the class {@code current}. */
    record RequestUpcast(Class<?> current, Function<Object, Object> function) {}

    /** Registers how a legacy version of a request is converted to one that has a handler. */
    public void addRequestUpcast(Class<?> legacy, Class<?> current, Function<Object, Object> upcast) {
        if (requestUpcasts.putIfAbsent(legacy, new RequestUpcast(current, upcast)) != null) {
            throw new IllegalStateException(legacy.getSimpleName() + " has two upcasts; keep one");
        }
    }

    /** Registers how a request is stored while another release can read only its legacy version. */
    public void addRequestDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (requestDowncasts.putIfAbsent(current, new Downcast(legacy, downcast)) != null) {
            throw new IllegalStateException(current.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** Returns the request upcasts, keyed by the legacy class. */
    Map<Class<?>, RequestUpcast> requestUpcasts() {
        return requestUpcasts;
    }

    /** Returns the request downcasts, keyed by the current class. */
    Map<Class<?>, Downcast> requestDowncasts() {
        return requestDowncasts;
    }

    /** Sets the version of the logic that applies events to the state. */
    public void setApplyVersion(int version) {
        if (version < 1) {
            throw new IllegalArgumentException("applyVersion must be 1 or higher, was " + version);
        }
        applyVersion = version;
    }

    int applyVersion() {
        return Math.max(1, applyVersion);
    }

    boolean hasApplyVersion() {
        return applyVersion > 0;
    }

    public void addEventUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        putUnique(eventUpcasts, legacy, upcast);
    }

    public void addStateUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        putUnique(stateUpcasts, legacy, upcast);
    }

    /** Passes the event upcasts and then the state upcasts to the consumers, in declaration order. */
    public void forEachUpcast(
            BiConsumer<Class<?>, Function<Object, Object>> eventConsumer,
            BiConsumer<Class<?>, Function<Object, Object>> stateConsumer) {
        eventUpcasts.forEach(eventConsumer);
        stateUpcasts.forEach(stateConsumer);
    }

    private static void putUnique(
            Map<Class<?>, Function<Object, Object>> upcasts, Class<?> legacy, Function<Object, Object> upcast) {
        if (upcasts.putIfAbsent(legacy, upcast) != null) {
            throw new IllegalStateException(legacy.getSimpleName() + " has two upcasts; keep one");
        }
    }
}
