package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.muster.entityapi.spi.Redaction;
import dev.muster.sharding.Conversion;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Refuses JSON for a class with annotations of Jackson 2 or 3 that have no effect in Muster, because one of them may
 * mask or validate a value. Thread safe.
 */
final class UnusedAnnotations {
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
            "JsonManagedReference",
            "JsonBackReference",
            "JacksonAnnotationsInside");

    private static final Set<String> ONLY_FOR_WRITING = Set.of(
            "JsonSerialize",
            "JsonInclude",
            "JsonValue",
            "JsonKey",
            "JsonRawValue",
            "JsonGetter",
            "JsonAnyGetter",
            "JsonFilter",
            "JsonAppend");

    private static final Set<String> ONLY_FOR_READING = Set.of(
            "JsonDeserialize",
            "JsonCreator",
            "JsonAlias",
            "JsonSetter",
            "JsonAnySetter",
            "JsonPOJOBuilder",
            "JsonEnumDefaultValue",
            "JsonMerge",
            "JacksonInject");

    private static final Set<String> ACCEPTED_ON_BEANS =
            Set.of("JsonCreator", "JsonGetter", "JsonSetter", "JsonNaming", "JsonPOJOBuilder");

    private static final ClassValue<Map<JsonDirection, Set<String>>> CACHE = new ClassValue<>() {
        @Override
        protected Map<JsonDirection, Set<String>> computeValue(Class<?> type) {
            return Stream.of(JsonDirection.values())
                    .collect(Collectors.toMap(direction -> direction, direction -> find(type, direction)));
        }
    };

    private final Class<?> type;
    private final JsonDirection direction;
    private final SortedSet<String> found = new TreeSet<>();

    private UnusedAnnotations(Class<?> type, JsonDirection direction) {
        this.type = type;
        this.direction = direction;
    }

    /** Throws {@link IllegalArgumentException} if an annotation would change a class's JSON in one direction. */
    static void requireNone(Class<?> type, JsonDirection direction) {
        Set<String> unused = Objects.requireNonNull(CACHE.get(type).get(direction));
        if (!unused.isEmpty()) {
            throw new IllegalArgumentException(type.getName() + " cannot be "
                    + (direction == JsonDirection.REPLY ? "sent as" : "read from")
                    + " JSON, because Muster does not apply these annotations: " + String.join(", ", unused)
                    + ". Remove them, expose a separate class, or use your own mapper in a route or a controller");
        }
    }

    static Set<String> find(Class<?> type, JsonDirection direction) {
        if (Redaction.isMaskedForAllMappers(type)) {
            return Set.of();
        }
        UnusedAnnotations search = new UnusedAnnotations(type, direction);
        ObjectMapper mapper =
                Mappers.declarationsFor(type).find(type) instanceof Conversion.Bean bean ? bean.mapper() : null;
        supertypesOf(type)
                .flatMap(owner -> Stream.concat(
                        Stream.of(owner), Stream.ofNullable(mapper == null ? null : mapper.findMixInClassFor(owner))))
                .forEach(search::inspectClass);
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
        if (isIgnored(element)
                || Stream.of(type.getDeclaredFields())
                        .anyMatch(field -> field.getName().equals(place) && isIgnored(field))) {
            return;
        }
        for (Annotation annotation : element.getDeclaredAnnotations()) {
            Class<?> kind = annotation.annotationType();
            if ((direction == JsonDirection.REPLY ? ONLY_FOR_READING : ONLY_FOR_WRITING)
                    .contains(kind.getSimpleName())) {
                continue;
            }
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

    private static boolean isIgnored(AnnotatedElement element) {
        JsonIgnore ignore = element.getDeclaredAnnotation(JsonIgnore.class);
        return ignore != null && ignore.value();
    }

    /** Returns the attribute that has no effect, or an empty text if the whole annotation has none. */
    private Optional<String> findUnusedPart(Annotation annotation, String place) {
        boolean isBean = BeanClass.isBean(type);
        boolean isRead = direction == JsonDirection.REQUEST;
        if (annotation instanceof JsonProperty property && !isBean && !isWireName(property.value(), place)) {
            return Optional.of("(\"" + property.value() + "\")");
        } else if (!isRead
                && annotation instanceof JsonProperty
                && type.isRecord()
                && findComponent(place).isEmpty()) {
            return Optional.of("");
        } else if (annotation instanceof JsonInclude include
                && include.value() == JsonInclude.Include.ALWAYS
                && include.content() == JsonInclude.Include.ALWAYS) {
            return Optional.empty();
        } else if (isRead && annotation instanceof JsonProperty property && property.required() && !isRequired(place)) {
            return Optional.of("(required)");
        } else if (isRead && annotation instanceof JsonIgnoreProperties ignorals && ignorals.ignoreUnknown()) {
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
