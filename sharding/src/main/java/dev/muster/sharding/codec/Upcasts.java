package dev.muster.sharding.codec;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** What an entity's constructor says about events, states and requests that an earlier release has stored. Not thread safe. */
public final class Upcasts {
    private final Map<Class<?>, Function<Object, Object>> events = new LinkedHashMap<>();
    private final Map<Class<?>, Function<Object, Object>> states = new LinkedHashMap<>();
    private final Map<Class<?>, RequestUpcast> requests = new LinkedHashMap<>();
    private final Map<Class<?>, Downcast> requestDowncasts = new LinkedHashMap<>();
    private int applyVersion = 1;

    /** By the class that is written, for members of an earlier release. */
    private final Map<Class<?>, Downcast> downcasts = new LinkedHashMap<>();

    /** What makes an earlier form of a present event or state. */
    record Downcast(Class<?> earlier, Function<Object, Object> function) {}

    /** Declares what makes an earlier form of a present event or state, for members that read only that. */
    public void downcast(Class<?> present, Class<?> earlier, Function<Object, Object> downcast) {
        if (downcasts.putIfAbsent(present, new Downcast(earlier, downcast)) != null) {
            throw new IllegalStateException(present.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** By the class that they are for. */
    Map<Class<?>, Downcast> downcasts() {
        return downcasts;
    }

    /** Converts an earlier form of a request to the class {@code present}. */
    record RequestUpcast(Class<?> present, Function<Object, Object> function) {}

    /** Declares how an earlier form of a request is converted to one that has a handler. */
    public void request(Class<?> earlier, Class<?> present, Function<Object, Object> upcast) {
        if (requests.putIfAbsent(earlier, new RequestUpcast(present, upcast)) != null) {
            throw new IllegalStateException(earlier.getSimpleName() + " has two upcasts; keep one");
        }
    }

    /** Declares how a request is stored while a release serves that reads only its earlier form. */
    public void requestDowncast(Class<?> present, Class<?> earlier, Function<Object, Object> downcast) {
        if (requestDowncasts.putIfAbsent(present, new Downcast(earlier, downcast)) != null) {
            throw new IllegalStateException(present.getSimpleName() + " has two downcasts; keep one");
        }
    }

    /** Keyed by the earlier class. */
    Map<Class<?>, RequestUpcast> requests() {
        return requests;
    }

    /** Keyed by the present class. */
    Map<Class<?>, Downcast> requestDowncasts() {
        return requestDowncasts;
    }

    /** Declares the version of the logic that makes states of events. */
    public void applyVersion(int version) {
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
    public void event(Class<?> earlier, Function<Object, Object> upcast) {
        put(events, earlier, upcast);
    }

    /** Declares what makes the present state of an earlier one. */
    public void state(Class<?> earlier, Function<Object, Object> upcast) {
        put(states, earlier, upcast);
    }

    /** Gives the declared ones to consumers, in the order of their declaration. */
    public void forEach(
            BiConsumer<Class<?>, Function<Object, Object>> ofEvents,
            BiConsumer<Class<?>, Function<Object, Object>> ofStates) {
        events.forEach(ofEvents);
        states.forEach(ofStates);
    }

    private static void put(
            Map<Class<?>, Function<Object, Object>> known, Class<?> earlier, Function<Object, Object> upcast) {
        if (known.putIfAbsent(earlier, upcast) != null) {
            throw new IllegalStateException(earlier.getSimpleName() + " has two upcasts; keep one");
        }
    }
}
