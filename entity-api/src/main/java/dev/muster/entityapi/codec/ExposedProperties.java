package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedClassResolver;
import com.fasterxml.jackson.databind.introspect.AnnotatedConstructor;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.AnnotationMap;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import dev.muster.sharding.Conversion;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a class that outside callers may see, or may set. Nothing here affects what is stored. Thread safe.
 *
 * <p>A bean exposes only what its Jackson mapper finds. A record or a Kotlin class exposes each component unless an
 * annotation hides it, because Jackson's view of these depends on creators and modules that Muster does not use.
 */
final class ExposedProperties {
    private static final ClassValue<Map<JsonDirection, ExposedProperties>> CACHE = new ClassValue<>() {
        @Override
        protected Map<JsonDirection, ExposedProperties> computeValue(Class<?> type) {
            ObjectMapper mapper =
                    Mappers.declarationsFor(type).find(type) instanceof Conversion.Bean bean && bean.mapper() != null
                            ? bean.mapper()
                            : BeanProperties.createDefaultMapper(type);
            return Stream.of(JsonDirection.values())
                    .collect(Collectors.toMap(
                            direction -> direction, direction -> new ExposedProperties(type, mapper, direction)));
        }
    };

    /** Holds a value for each class that has passed the check. */
    private static final ClassValue<Boolean> HAS_NO_FOREIGN_SERIALIZERS = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            if (Mappers.declarationsFor(type).find(type) instanceof Conversion.Bean bean && bean.mapper() != null) {
                ForeignSerializers.requireNone(WireCodec.typeFactory().constructType(type), bean.mapper());
            }
            return true;
        }
    };

    private final JsonDirection direction;
    private final MapperConfig<?> config;
    private final AnnotationIntrospector annotations;
    private final NameFilter ofClass;

    /** Whether annotations may refer to the properties by their Java names or by those of a naming strategy. */
    private final boolean hasNaming;

    private final boolean isMapEntry;
    private final Map<String, Exposed> byWireName = new HashMap<>();

    /**
     * An exposed property.
     *
     * @param name the name by which annotations refer to it
     * @param ofValue the filter for its value
     */
    private record Exposed(
            String name, NameFilter ofValue, @Nullable AnnotatedMember member) {}

    private ExposedProperties(Class<?> type, ObjectMapper mapper, JsonDirection direction) {
        this.direction = direction;
        this.config =
                direction == JsonDirection.REPLY ? mapper.getSerializationConfig() : mapper.getDeserializationConfig();
        this.annotations = config.getAnnotationIntrospector();
        this.isMapEntry = type == MapEntries.MapEntry.class;
        this.hasNaming =
                UnusedAnnotations.supertypesOf(type).anyMatch(owner -> owner.isAnnotationPresent(JsonNaming.class));
        JavaType javaType = mapper.constructType(type);
        AnnotatedClass annotated = AnnotatedClassResolver.resolve(config, javaType, config);
        this.ofClass = NameFilter.of(
                config.getDefaultPropertyIgnorals(type, annotated),
                config.getDefaultPropertyInclusions(type, annotated),
                direction);
        if (Component.isRecordLike(type) && !BeanClass.isBean(type)) {
            Component.listOf(type).forEach(component -> addComponent(annotated, component));
        } else if (direction == JsonDirection.REPLY) {
            addReadable(mapper.getSerializationConfig().introspect(javaType));
        } else if (BeanClass.isBean(type)) {
            addSettable(mapper, mapper.getDeserializationConfig().introspect(javaType));
        }
    }

    /** Fails like {@link UnusedAnnotations#requireNone} and {@link ForeignSerializers#requireNone}. */
    static ExposedProperties of(Class<?> type, JsonDirection direction) {
        UnusedAnnotations.requireNone(type, direction);
        if (direction == JsonDirection.REPLY) {
            HAS_NO_FOREIGN_SERIALIZERS.get(type);
        }
        return Objects.requireNonNull(CACHE.get(type).get(direction));
    }

    static boolean isSent(Class<?> type, String wireName) {
        return Objects.requireNonNull(CACHE.get(type).get(JsonDirection.REPLY)).enter(wireName, NameFilter.NONE)
                != null;
    }

    /**
     * Returns the filter for the value of a property, or null if the property is hidden.
     *
     * @param outer the filter of the property that contains the object
     */
    @Nullable
    NameFilter enter(String wireName, NameFilter outer) {
        if (isMapEntry) {
            return outer;
        }
        Exposed property = byWireName.get(wireName);
        return property != null && admits(outer, property.name()) ? property.ofValue() : null;
    }

    /** Returns the getter or the field through which Jackson reads a property of a bean; null if it is hidden. */
    static @Nullable AnnotatedMember findAccessor(Class<?> bean, String wireName) {
        Exposed property = of(bean, JsonDirection.REPLY).byWireName.get(wireName);
        return property == null ? null : property.member();
    }

    private boolean admits(NameFilter filter, String name) {
        return hasNaming
                ? filter.admits(listed -> lettersOf(listed).equalsIgnoreCase(lettersOf(name)))
                : filter.admits(name);
    }

    private static String lettersOf(String name) {
        return name.replace("_", "").replace("-", "").replace(".", "");
    }

    /** A route may also send an undeclared class, whose properties have the names of its getters. */
    private void addReadable(BeanDescription bean) {
        for (BeanPropertyDefinition property : bean.findProperties()) {
            AnnotatedMember accessor = property.getAccessor();
            if (accessor != null && !changesType(bean, property)) {
                add(
                        BeanClass.isBean(bean.getBeanClass()) ? property.getName() : property.getInternalName(),
                        property.getName(),
                        accessor.getRawType(),
                        List.of(accessor));
            }
        }
    }

    /** Such a getter computes its value, and the shape of the stored field would not describe it. */
    private static boolean changesType(BeanDescription bean, BeanPropertyDefinition property) {
        JavaType returned = property.getAccessor().getType();
        return BeanClass.isBean(bean.getBeanClass())
                && Component.listOf(bean.getBeanClass()).stream()
                        .anyMatch(component -> component.name().equals(property.getName())
                                && !hasSameJson(component.resolveType(bean.getType()), returned));
    }

    private static boolean hasSameJson(JavaType stored, JavaType returned) {
        if (returned.hasRawClass(Optional.class) && !stored.hasRawClass(Optional.class)) {
            return hasSameJson(stored, returned.containedTypeOrUnknown(0));
        } else if (stored.isContainerType() && returned.isContainerType()) {
            return stored.isMapLikeType() == returned.isMapLikeType()
                    && hasSameJson(stored.getContentType(), returned.getContentType());
        }
        return MethodType.methodType(stored.getRawClass())
                .wrap()
                .equals(MethodType.methodType(returned.getRawClass()).wrap());
    }

    /** An annotation on the bean also hides the method of its builder. */
    private void addSettable(ObjectMapper mapper, BeanDescription bean) {
        List<BeanPropertyDefinition> unused = bean.findProperties(); // This collects the ignored names.
        Set<String> ignored = bean.getIgnoredPropertyNames();
        try {
            BeanProperties.findDeserializer(mapper, bean, bean.findPOJOBuilder())
                    .properties()
                    .forEachRemaining(property -> {
                        if (!property.isIgnorable()
                                && !(property instanceof SetterlessProperty)
                                && !ignored.contains(property.getName())) {
                            add(
                                    property.getName(),
                                    property.getName(),
                                    property.getType().getRawClass(),
                                    Stream.ofNullable(property.getMember()).toList());
                        }
                    });
        } catch (JsonMappingException invalid) {
            throw new IllegalArgumentException(invalid.getOriginalMessage(), invalid);
        }
    }

    private void addComponent(AnnotatedClass owner, Component component) {
        List<AnnotatedMember> members = membersOf(owner, component);
        JsonProperty.Access excluded =
                direction == JsonDirection.REPLY ? JsonProperty.Access.WRITE_ONLY : JsonProperty.Access.READ_ONLY;
        if (members.stream().anyMatch(member -> annotations.findPropertyAccess(member) == excluded)
                || (members.stream().anyMatch(annotations::hasIgnoreMarker)
                        && members.stream().noneMatch(this::overridesIgnoral))
                || (direction == JsonDirection.REPLY && !isDetected(owner, members))) {
            return;
        }
        PropertyName renamed = findFirst(members, annotations::findNameForSerialization, PropertyName::hasSimpleName);
        add(
                WireNames.nameOf(component),
                renamed == null ? component.name() : renamed.getSimpleName(),
                component.type(),
                members);
    }

    /** A property can be split, as with an ignored getter and an annotated parameter. */
    private boolean overridesIgnoral(AnnotatedMember member) {
        boolean isGetter = member instanceof AnnotatedMethod method && method.getParameterCount() == 0;
        return !(member instanceof AnnotatedField)
                && isGetter == (direction == JsonDirection.REPLY)
                && member.hasAnnotation(JsonProperty.class)
                && !annotations.hasIgnoreMarker(member);
    }

    private boolean isDetected(AnnotatedClass owner, List<AnnotatedMember> members) {
        VisibilityChecker<?> checker = config.getDefaultVisibilityChecker(owner.getRawType(), owner);
        return !owner.hasAnnotation(JsonAutoDetect.class)
                || members.stream()
                        .anyMatch(member -> annotations.findNameForSerialization(member) != null
                                || (member instanceof AnnotatedMethod getter && checker.isGetterVisible(getter))
                                || (member instanceof AnnotatedField field && checker.isFieldVisible(field)));
    }

    /** Returns the accessors, the field and the constructor parameter, any of which may have the annotations. */
    private static List<AnnotatedMember> membersOf(AnnotatedClass owner, Component component) {
        List<AnnotatedMember> members = new ArrayList<>();
        for (AnnotatedMethod method : owner.memberMethods()) {
            if (isAccessorOf(method, component)) {
                members.add(method);
            }
        }
        for (AnnotatedField field : owner.fields()) {
            if (field.getName().equals(component.name())) {
                members.add(field);
            }
        }
        List<Component> all = Component.listOf(component.owner());
        List<Class<?>> types = all.stream().<Class<?>>map(Component::type).toList();
        int index = all.indexOf(component);
        for (Constructor<?> constructor : component.owner().getDeclaredConstructors()) {
            // With a value class, Kotlin annotates a synthetic copy that has one more parameter. Jackson skips that.
            int count = constructor.getParameterCount() - (constructor.isSynthetic() ? 1 : 0);
            if (count == types.size()
                    && List.of(constructor.getParameterTypes())
                            .subList(0, count)
                            .equals(types)) {
                AnnotationMap found = new AnnotationMap();
                Stream.of(constructor.getParameters()[index].getAnnotations()).forEach(found::add);
                members.add(new AnnotatedParameter(
                        new AnnotatedConstructor(owner, constructor, null, null),
                        owner.resolveType(component.type()),
                        owner,
                        found,
                        index));
            }
        }
        return members;
    }

    private static boolean isAccessorOf(AnnotatedMethod method, Component component) {
        String property = component.name();
        if (component.owner().isRecord()) {
            return method.getParameterCount() == 0 && method.getName().equals(property);
        }
        String name =
                method.getName().split("[-$]", 2)[0]; // Kotlin adds a suffix for value classes and internal members.
        return method.getParameterCount() == 0
                ? name.equals(property) || name.equalsIgnoreCase("get" + property)
                : method.getParameterCount() == 1
                        && name.equalsIgnoreCase("set" + property.replaceFirst("^is(?=[A-Z])", ""));
    }

    private void add(String wireName, String name, Class<?> type, List<AnnotatedMember> members) {
        if (admits(ofClass, name) && !isIgnoredType(type) && members.stream().noneMatch(this::isHiddenBackReference)) {
            NameFilter ofValue = NameFilter.of(
                    findFirst(
                            members,
                            member -> annotations.findPropertyIgnoralByName(config, member),
                            found -> !found.getIgnored().isEmpty()),
                    findFirst(
                            members,
                            member -> annotations.findPropertyInclusionByName(config, member),
                            found -> found.getIncluded() != null),
                    direction);
            byWireName.put(wireName, new Exposed(name, ofValue, members.isEmpty() ? null : members.get(0)));
        }
    }

    private boolean isHiddenBackReference(AnnotatedMember member) {
        return direction == JsonDirection.REPLY && member.hasAnnotation(JsonBackReference.class);
    }

    private boolean isIgnoredType(Class<?> type) {
        Boolean configured = config.getConfigOverride(type).getIsIgnoredType();
        return configured != null
                ? configured
                : Objects.requireNonNullElse(
                        annotations.isIgnorableType(
                                config.introspectClassAnnotations(type).getClassInfo()),
                        false);
    }

    private static <T> @Nullable T findFirst(
            List<AnnotatedMember> members, Function<AnnotatedMember, T> read, Predicate<T> isSet) {
        return members.stream()
                .map(read)
                .filter(Objects::nonNull)
                .filter(isSet)
                .findFirst()
                .orElse(null);
    }
}
