package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.muster.membership.log.MutedThreads;
import dev.muster.membership.log.OneLineLogger;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;

/** Warns about the annotations of Jackson 2 and 3 on a class that have no effect in Muster. Thread safe. */
final class UnusedAnnotations {
    private static final Logger LOG = OneLineLogger.of(UnusedAnnotations.class);

    /** These are honored on every class, or do not affect the meaning of JSON. */
    private static final Set<String> ACCEPTED = Set.of(
            "JsonIgnore",
            "JsonIgnoreType",
            "JsonIgnoreProperties",
            "JsonIncludeProperties",
            "JsonAutoDetect",
            "JsonProperty",
            "JsonPropertyOrder",
            "JsonPropertyDescription",
            "JsonClassDescription",
            "JacksonAnnotationsInside");

    private static final Set<String> ACCEPTED_ON_BEANS =
            Set.of("JsonCreator", "JsonGetter", "JsonSetter", "JsonNaming", "JsonPOJOBuilder");

    private static final ClassValue<AtomicBoolean> IS_CHECKED = new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> type) {
            return new AtomicBoolean();
        }
    };

    private final Class<?> type;
    private final SortedSet<String> found = new TreeSet<>();

    private UnusedAnnotations(Class<?> type) {
        this.type = type;
    }

    static void warnOnce(Class<?> type) {
        Set<String> unused = IS_CHECKED.get(type).getAndSet(true) ? Set.of() : find(type);
        if (!unused.isEmpty()) {
            LOG.warn(
                    MutedThreads.NEVER_MUTED,
                    "Muster does not apply these annotations of [{}]: {}. Its JSON for this class may differ from Jackson's. If callers depend on them, expose a separate class or use your own controller.",
                    type.getName(),
                    String.join(", ", unused));
        }
    }

    static Set<String> find(Class<?> type) {
        UnusedAnnotations search = new UnusedAnnotations(type);
        supertypesOf(type).forEach(search::inspectClass);
        return search.found;
    }

    /** Returns a class and its supertypes, except for those of the JDK. */
    static Stream<Class<?>> supertypesOf(Class<?> type) {
        return type.getClassLoader() == null
                ? Stream.empty()
                : Stream.concat(
                        Stream.of(type),
                        Stream.concat(
                                        Stream.<Class<?>>ofNullable(type.getSuperclass()),
                                        Stream.of(type.getInterfaces()))
                                .flatMap(UnusedAnnotations::supertypesOf));
    }

    private void inspectClass(Class<?> owner) {
        inspect(owner, owner.getSimpleName());
        Stream.of(owner.getDeclaredFields()).forEach(field -> inspect(field, field.getName()));
        Stream.of(owner.getDeclaredMethods()).forEach(method -> inspect(method, method.getName()));
        List<Component> components = componentsIfNoBean();
        for (Constructor<?> constructor : owner.getDeclaredConstructors()) {
            Parameter[] parameters = constructor.getParameters();
            boolean isCanonical = parameters.length == components.size();
            if (!isCanonical) {
                inspect(constructor, "a constructor");
            }
            for (int index = 0; index < parameters.length; index++) {
                inspect(parameters[index], isCanonical ? components.get(index).name() : parameters[index].getName());
            }
        }
    }

    private List<Component> componentsIfNoBean() {
        return Component.isRecordLike(type) && !BeanClass.isBean(type) ? Component.listOf(type) : List.of();
    }

    private void inspect(AnnotatedElement element, String place) {
        for (Annotation annotation : element.getDeclaredAnnotations()) {
            Class<?> kind = annotation.annotationType();
            if (kind.getName().startsWith("tools.jackson.")) {
                found.add("Jackson 3's @" + kind.getSimpleName() + " on " + place);
            } else if (kind.getName().startsWith("com.fasterxml.jackson.")) {
                findUnusedPart(annotation, place)
                        .ifPresent(part -> found.add("@" + kind.getSimpleName() + part + " on " + place));
            } else if (kind.isAnnotationPresent(JacksonAnnotationsInside.class) && !kind.equals(element)) {
                inspect(kind, place);
            }
        }
    }

    /** Returns the attribute that has no effect, or an empty text if the whole annotation has none. */
    private Optional<String> findUnusedPart(Annotation annotation, String place) {
        boolean isBean = BeanClass.isBean(type);
        if (annotation instanceof JsonProperty property && !isBean && !isWireName(property.value(), place)) {
            return Optional.of("(\"" + property.value() + "\")");
        } else if (annotation instanceof JsonProperty property && property.required() && !isRequired(place)) {
            return Optional.of("(required)");
        } else if (annotation instanceof JsonIgnoreProperties ignorals && ignorals.ignoreUnknown()) {
            return Optional.of("(ignoreUnknown)");
        } else if (annotation instanceof JsonSetter setter
                && (setter.nulls() != Nulls.DEFAULT || setter.contentNulls() != Nulls.DEFAULT)) {
            return Optional.of("(nulls)");
        }
        String name = annotation.annotationType().getSimpleName();
        boolean namesBuilder = annotation instanceof JsonDeserialize settings && settings.builder() != Void.class;
        return ACCEPTED.contains(name) || (isBean && (namesBuilder || ACCEPTED_ON_BEANS.contains(name)))
                ? Optional.empty()
                : Optional.of("");
    }

    private boolean isWireName(String name, String place) {
        return name.isEmpty()
                || name.equals(findComponent(place).map(WireNames::nameOf).orElse(place));
    }

    private boolean isRequired(String place) {
        return findComponent(place)
                .filter(component -> {
                    Method accessor = component.accessor();
                    return accessor == null
                            ? component.presence() == Component.Presence.REQUIRED
                            : !OptionalModule.isOptional(component.type())
                                    && !Nullability.of(accessor.getAnnotatedReturnType())
                                            .isNullable()
                                    && !Nullability.hasNullable(accessor.getAnnotations());
                })
                .isPresent();
    }

    private Optional<Component> findComponent(String name) {
        return componentsIfNoBean().stream()
                .filter(component -> component.name().equals(name))
                .findFirst();
    }
}
