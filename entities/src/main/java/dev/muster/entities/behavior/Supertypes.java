package dev.muster.entities.behavior;

import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects among functions that are registered by class. A function applies to all subtypes of its class, and the most
 * specific one wins, whatever the order of registration.
 */
final class Supertypes {
    private Supertypes() {}

    /**
     * Returns the function for a class, or null if there is none.
     *
     * @param owner the name of the entity type, for the error message
     * @param method the method that has registered the functions, for the error message
     * @throws IllegalArgumentException if several functions apply and none is the most specific
     */
    static <F> @Nullable F select(Map<Class<?>, F> functions, Class<?> type, String owner, String method) {
        F exact = functions.get(type);
        if (exact != null || functions.isEmpty()) {
            return exact;
        }
        List<Class<?>> matches = functions.keySet().stream()
                .filter(registered -> registered.isAssignableFrom(type))
                .toList();
        List<Class<?>> closest = matches.stream()
                .filter(match -> matches.stream().noneMatch(other -> other != match && match.isAssignableFrom(other)))
                .toList();
        if (closest.size() > 1) {
            List<String> names =
                    closest.stream().map(Class::getSimpleName).sorted().toList();
            throw new IllegalArgumentException(owner + " has " + method + "(...) for " + String.join(" and for ", names)
                    + ", which apply equally to " + type.getSimpleName() + "; add " + method + "("
                    + type.getSimpleName() + ".class, ...)");
        }
        return closest.isEmpty() ? null : functions.get(closest.get(0));
    }

    /**
     * Replaces each sealed type with its concrete subtypes, and {@linkplain #select selects} the function for each. The
     * subtypes of other types cannot be listed.
     */
    static <F> Map<Class<?>, F> expand(Map<Class<?>, F> functions, String owner, String method) {
        Map<Class<?>, F> expanded = new LinkedHashMap<>();
        functions.keySet().stream()
                .flatMap(Supertypes::concreteTypes)
                .forEach(type -> expanded.put(type, Objects.requireNonNull(select(functions, type, owner, method))));
        return expanded;
    }

    static boolean isAbstract(Class<?> type) {
        return Modifier.isAbstract(type.getModifiers());
    }

    private static Stream<Class<?>> concreteTypes(Class<?> type) {
        if (!isAbstract(type)) {
            return Stream.of(type);
        }
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(Supertypes::concreteTypes)
                : Stream.empty();
    }
}
