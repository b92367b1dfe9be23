package dev.muster.entities.behavior;

import dev.muster.entityapi.protocol.UpcastRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Holds back the upcasts and downcasts of events until the entity's constructor has declared them all. The codec looks
 * them up by record, so one that is declared for a sealed type is then registered for each record that has no more
 * specific one.
 */
final class EventConversions {
    private final UpcastRegistry registry = new UpcastRegistry();
    private final Map<Class<?>, Function<Object, Object>> upcasts = new LinkedHashMap<>();
    private final Map<Class<?>, Downcast> downcasts = new LinkedHashMap<>();

    private record Downcast(Class<?> legacy, Function<Object, Object> function) {}

    /** Returns the registry for all other declarations. */
    UpcastRegistry registry() {
        return registry;
    }

    void addUpcast(Class<?> legacy, Function<Object, Object> upcast) {
        put(upcasts, legacy, upcast, "upcast");
    }

    void addDowncast(Class<?> current, Class<?> legacy, Function<Object, Object> downcast) {
        if (Supertypes.isAbstract(legacy)) {
            throw new IllegalStateException("the result of a downcast must be a record, but " + legacy.getSimpleName()
                    + " is abstract; declare a downcast to each of its records");
        }
        put(downcasts, current, new Downcast(legacy, downcast), "downcast");
    }

    /** Moves the conversions to the registry. */
    void flush(String owner) {
        Supertypes.expand(upcasts, owner, "upcast").forEach(registry::addEventUpcast);
        Supertypes.expand(downcasts, owner, "downcast")
                .forEach((current, downcast) -> registry.addDowncast(current, downcast.legacy(), downcast.function()));
        upcasts.clear();
        downcasts.clear();
    }

    private static <F> void put(Map<Class<?>, F> functions, Class<?> type, F function, String method) {
        if (Supertypes.isAbstract(type) && !type.isSealed()) {
            throw new IllegalStateException(method + "(...) needs a record or a sealed interface, but "
                    + type.getSimpleName() + " is neither; declare it for each record");
        }
        if (functions.putIfAbsent(type, function) != null) {
            throw new IllegalStateException(type.getSimpleName() + " has two " + method + "s; keep one");
        }
    }
}
