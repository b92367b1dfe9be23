package dev.muster.entityapi.codec;

import dev.muster.sharding.Conversion;
import dev.muster.sharding.ConversionProvider;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The validated declarations of the {@link ConversionProvider}s that one class loader finds. Immutable. */
public final class DeclaredConversions {
    private static final List<Class<?>> CONTAINERS = List.of(Collection.class, Map.class);

    private final Map<Class<?>, Conversion> byType = new LinkedHashMap<>();

    /**
     * Validates declarations.
     *
     * @param byProvider the declarations by the name of their provider
     * @throws IllegalArgumentException with all the invalid ones
     */
    DeclaredConversions(Map<String, List<Conversion>> byProvider) {
        Map<Class<?>, String> providers = new HashMap<>();
        List<String> problems = new ArrayList<>();
        byProvider.forEach((provider, conversions) -> conversions.forEach(conversion -> {
            String other = providers.putIfAbsent(conversion.type(), provider);
            if (other != null) {
                problems.add(conversion.type().getName() + " has two conversions, in " + other + " and " + provider
                        + "; remove one of them");
            }
            byType.putIfAbsent(conversion.type(), conversion);
        }));
        byType.forEach((type, conversion) -> findProblem(conversion)
                .ifPresent(problem -> problems.add(
                        "the conversion of " + type.getName() + " in " + providers.get(type) + " " + problem)));
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", problems));
        }
    }

    /**
     * Runs the providers.
     *
     * @throws IllegalArgumentException if one fails, or if a declaration is invalid
     */
    static DeclaredConversions load(@Nullable ClassLoader loader) {
        Map<String, List<Conversion>> byProvider = new TreeMap<>();
        String current = "a ConversionProvider";
        try {
            for (ConversionProvider provider : ServiceLoader.load(ConversionProvider.class, loader)) {
                current = provider.getClass().getName();
                byProvider.put(current, List.copyOf(provider.conversions()));
            }
        } catch (ServiceConfigurationError unusable) {
            throw new IllegalArgumentException(
                    "Failed to load a ConversionProvider: " + unusable.getMessage(), unusable);
        } catch (Throwable thrown) { // user code
            throw new IllegalArgumentException("Failed to get the conversions of " + current + ": " + thrown, thrown);
        }
        return new DeclaredConversions(byProvider);
    }

    /** Returns the declaration for exactly this class, or null if there is none. */
    @Nullable
    Conversion find(Class<?> type) {
        return byType.get(type);
    }

    private Optional<String> findProblem(Conversion conversion) {
        Class<?> type = conversion.type();
        if (SchemaDescriber.overlapsBuiltInType(type)) {
            return Optional.of("would change a type that is already supported; convert only the classes that are not");
        }
        if (!(conversion instanceof Conversion.Mapped<?, ?> mapped)) {
            return Optional.empty();
        }
        Class<?> supported = mapped.supportedType();
        if (type.getTypeParameters().length != supported.getTypeParameters().length) {
            return Optional.of("needs a supported type with " + type.getTypeParameters().length
                    + " type parameters, was " + supported.getName() + "; convert it to a record that has them");
        } else if (OptionalModule.isOptional(supported) || supported == Void.class || supported == void.class) {
            return Optional.of("could not be told from null; convert it to a record");
        } else if (CONTAINERS.stream()
                .anyMatch(kind -> kind.isAssignableFrom(type) && !kind.isAssignableFrom(supported))) {
            return Optional.of("must convert a collection to a collection, and a map to a map");
        } else if (isCircular(mapped)) {
            return Optional.of("leads back to a converted class; convert it to a supported type");
        } else if (mapped.equality() == null && !FieldComparison.canCompare(type)) {
            return Optional.of("cannot be checked for lost data, because the class has no equals and its fields are not"
                    + " accessible; add .withEquality((first, second) -> ...)");
        }
        return byType.keySet().stream()
                .filter(other -> other != type && type.isAssignableFrom(other))
                .findFirst()
                .map(subtype -> "also covers " + subtype.getName() + ", which has its own; remove one of them");
    }

    private boolean isCircular(Conversion.Mapped<?, ?> start) {
        Set<Class<?>> visited = new HashSet<>();
        Conversion next = start;
        while (next instanceof Conversion.Mapped<?, ?> mapped) {
            if (!visited.add(mapped.type())) {
                return true;
            }
            next = byType.values().stream()
                    .filter(other -> other.type().isAssignableFrom(mapped.supportedType()))
                    .findFirst()
                    .orElse(null);
        }
        return false;
    }
}
