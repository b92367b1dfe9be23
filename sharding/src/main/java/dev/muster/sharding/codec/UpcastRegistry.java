package dev.muster.sharding.codec;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** What an entity's constructor says about events, states and requests that an earlier release has stored. Not thread safe. */
public final class UpcastRegistry {
    private final Map<Class<?>, Function<Object, Object>> eventUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, Function<Object, Object>> stateUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, RequestUpcast> requestUpcasts = new LinkedHashMap<>();
    private final Map<Class<?>, Downcast> requestDowncasts = new LinkedHashMap<>();
    private int applyVersion = 1;

    /** By the class that is written, for members of an earlier release. */
    private final Map<Class<?>, Downcast> downcasts = new LinkedHashMap<>();

    /** What makes an earlier form of a present event or state. */
    record Downcast(Class<?> legacy, Function<Object, Object> function) {}

    /** Declares what makes an earlier form of a present event or state, for members that read only that. */
    public void addDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (downcasts.putIfAbsent(current, new Downcast(legacy, downcast)) != null) {
            throw new IllegalStateException(current.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** By the class that they are for. */
    Map<Class<?>, Downcast> downcasts() {
        return downcasts;
    }

    /** Converts an earlier form of a request to the class {@code current}. */
    record RequestUpcast(Class<?> current, Function<Object, Object> function) {}

    /** Declares how an earlier form of a request is converted to one that has a handler. */
    public void addRequestUpcast(Class<?> legacy, Class<?> current, Function<Object, Object> upcast) {
        if (requestUpcasts.putIfAbsent(legacy, new RequestUpcast(current, upcast)) != null) {
            throw new IllegalStateException(legacy.getSimpleName() + " has two upcasts; keep one");
        }
    }

    /** Declares how a request is stored while a release serves that reads only its earlier form. */
    public void addRequestDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (requestDowncasts.putIfAbsent(current, new Downcast(legacy, downcast)) != null) {
            throw new IllegalStateException(current.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** Keyed by the earlier class. */
    Map<Class<?>, RequestUpcast> requestUpcasts() {
        return requestUpcasts;
    }

    /** Keyed by the present class. */
    Map<Class<?>, Downcast> requestDowncasts() {
        return requestDowncasts;
    }

    /** Declares the version of the logic that makes states of events. */
    public void setApplyVersion(int version) {
        if (version < 1) {
            throw new IllegalArgumentException("applyVersion must be 1 or higher, was " + version);
        }
        applyVersion = version;
    }

    /** The version of the logic that makes states of events. */
    int applyVersion() {
        return applyVersion;
    }

    /** Declares what makes the present event of an earlier one. */
    public void addEventUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        putUnique(eventUpcasts, legacy, upcast);
    }

    /** Declares what makes the present state of an earlier one. */
    public void addStateUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        putUnique(stateUpcasts, legacy, upcast);
    }

    /** Gives the declared ones to consumers, in the order of their declaration. */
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
