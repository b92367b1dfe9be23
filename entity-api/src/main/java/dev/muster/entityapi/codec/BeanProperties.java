package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder;
import com.fasterxml.jackson.databind.cfg.ConstructorDetector;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.AnnotatedWithParams;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.muster.sharding.Conversion;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a Jackson mapper finds in a bean: its constructor or builder, and the names, getters and setters of its
 * properties. The mapper never encodes a value, so nothing in its configuration lets the data name a class. Immutable.
 */
final class BeanProperties {
    private static final String LOMBOK_HINT = ". Beside Lombok's @SuperBuilder, use @NoArgsConstructor(force = true)";

    private static final ClassValue<BeanProperties> CACHE = new ClassValue<>() {
        @Override
        protected BeanProperties computeValue(Class<?> type) {
            ObjectMapper mapper =
                    Mappers.declarationsFor(type).find(type) instanceof Conversion.Bean bean ? bean.mapper() : null;
            try {
                return new BeanProperties(type, mapper == null ? createDefaultMapper(type) : mapper);
            } catch (JsonMappingException | ReflectiveOperationException | RuntimeException failure) {
                String reason = failure instanceof JsonMappingException invalid
                        ? invalid.getOriginalMessage()
                        : failure.getMessage();
                throw new IllegalArgumentException(
                        WireNames.displayName(type) + " cannot be serialized as a bean: " + reason, failure);
            }
        }
    };

    /** The constructor or factory method of the bean, or of its builder. */
    private final Executable creator;

    private final @Nullable Method buildMethod;
    private final List<Property> properties = new ArrayList<>();

    /**
     * A property that Jackson both reads and writes, or a field that belongs to no such property.
     *
     * @param field null if no field has the name of the property
     * @param mutator null if Jackson does not set it
     * @param isInternal whether it is such a field
     */
    record Property(
            Component component,
            @Nullable Field field,
            @Nullable Mutator mutator,
            boolean isInternal) {
        boolean isParameter() {
            return mutator != null && mutator.member() == null;
        }
    }

    /**
     * How a component is set.
     *
     * @param member a setter or a field; null for a parameter of the creator
     * @param unwrapsOptional whether only the getter uses an {@code Optional}
     */
    record Mutator(@Nullable Member member, int creatorIndex, boolean unwrapsOptional) {}

    private BeanProperties(Class<?> type, ObjectMapper mapper)
            throws JsonMappingException, ReflectiveOperationException {
        if (Modifier.isAbstract(type.getModifiers())
                || Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type)) {
            throw new IllegalArgumentException("it is abstract or a collection; use Conversion.of(...)");
        }
        JavaType javaType = mapper.constructType(type);
        BeanDescription written = mapper.getSerializationConfig().introspect(javaType);
        if (written.findJsonValueAccessor() != null || written.findAnyGetter() != null) {
            throw new IllegalArgumentException(
                    "@JsonValue or @JsonAnyGetter hides its properties; use Conversion.of(...)");
        }
        DeserializationConfig config = mapper.getDeserializationConfig();
        BeanDescription read = config.introspect(javaType);
        Class<?> builder = read.findPOJOBuilder();
        BeanDeserializerBase deserializer = findDeserializer(mapper, read, builder);
        this.creator = findCreator(deserializer.getValueInstantiator());
        this.buildMethod = builder == null ? null : findBuildMethod(config, builder, read);

        Map<String, SettableBeanProperty> settable = new HashMap<>();
        deserializer.properties().forEachRemaining(property -> settable.put(property.getName(), property));
        settable.values().removeIf(SetterlessProperty.class::isInstance);

        List<Field> remaining = new ArrayList<>(FieldComparison.instanceFieldsOf(type));
        remaining.forEach(BeanProperties::makeAccessible);
        for (BeanPropertyDefinition getter : written.findProperties()) {
            SettableBeanProperty setter = settable.get(getter.getName());
            if (getter.getAccessor() != null && setter != null) {
                Field field = findField(getter, remaining);
                remaining.remove(field);
                properties.add(new Property(
                        toComponent(type, getter.getName(), getter.getAccessor().getMember()),
                        field,
                        toMutator(getter, setter),
                        false));
            }
        }
        if (creator.getParameterCount() > 0) { // The deserializer has no property for a hidden parameter.
            for (SettableBeanProperty parameter :
                    deserializer.getValueInstantiator().getFromObjectArguments(config)) {
                settable.put(parameter.getName(), parameter);
            }
        }
        Map<Field, String> names = findNames(mapper, javaType, remaining);
        for (Field field : remaining) {
            String name = names.getOrDefault(field, field.getName());
            boolean isTaken = properties.stream()
                    .anyMatch(other -> other.component().name().equals(name));
            Component component =
                    toComponent(type, isTaken ? field.getDeclaringClass().getSimpleName() + "_" + name : name, field);
            SettableBeanProperty setter = isTaken ? null : settable.get(name);
            if (setter == null
                    && settable.get(field.getName()) instanceof CreatorProperty parameter
                    && properties.stream()
                            .noneMatch(other -> other.component().name().equals(field.getName()))) {
                setter = parameter; // Lombok names the parameter isActive, and the getter's property active.
            }
            Mutator mutator =
                    setter != null && wrap(setter.getType().getRawClass()).isAssignableFrom(wrap(field.getType()))
                            ? toMutator(setter, false)
                            : isTaken ? null : findHiddenSetter(builder == null ? type : builder, field);
            properties.add(new Property(component, field, mutator, true));
        }
        properties.sort(Comparator.comparing(property -> property.component().name()));
        if (properties.stream().filter(Property::isParameter).count() < creator.getParameterCount()) {
            throw new IllegalArgumentException("a parameter of its constructor matches no getter or field; name it like"
                    + " one, or add a constructor without parameters" + LOMBOK_HINT);
        }
    }

    static BeanProperties of(Class<?> type) {
        return CACHE.get(type);
    }

    /** Is like {@link Component#listOf}, but leaves out the internal fields that a bean can be created without. */
    static List<Component> withoutInternalFields(Class<?> type) {
        return BeanClass.isBean(type)
                ? of(type).properties.stream()
                        .filter(property -> !property.isInternal() || property.isParameter())
                        .map(Property::component)
                        .toList()
                : Component.listOf(type);
    }

    /** Returns the properties sorted by name, because reflection has no stable order. */
    List<Property> list() {
        return List.copyOf(properties);
    }

    Executable creator() {
        return creator;
    }

    @Nullable
    Method buildMethod() {
        return buildMethod;
    }

    /** Jackson drops the setter of an ignored field, but a builder may require the value. */
    private static @Nullable Mutator findHiddenSetter(Class<?> target, Field field) {
        List<String> prefixes =
                field.getDeclaringClass().isAssignableFrom(target) ? List.of("set") : List.of("", "set", "with");
        return Arrays.stream(target.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers())
                        && List.of(method.getParameterTypes()).equals(List.of(field.getType()))
                        && prefixes.stream()
                                .anyMatch(prefix -> method.getName().equalsIgnoreCase(prefix + field.getName())))
                .min(Comparator.comparing(Method::getName))
                .map(method -> new Mutator(makeAccessible(method), -1, false))
                .orElse(null);
    }

    private static Component toComponent(Class<?> type, String name, Member reader) {
        return new Component(type, name, makeAccessible(reader), "", Component.Presence.LENIENT);
    }

    /** Lombok's getters for {@code isActive} and {@code eTag} do not spell the names of their fields. */
    private static @Nullable Field findField(BeanPropertyDefinition property, List<Field> fields) {
        String name = property.getInternalName();
        return fields.stream()
                .filter(field -> field.getName().equalsIgnoreCase(name)
                        || (field.getType() == boolean.class
                                && property.getRawPrimaryType() == boolean.class
                                && field.getName().equalsIgnoreCase("is" + name)))
                .min(Comparator.comparing(field -> !field.getName().equals(name)))
                .orElse(null);
    }

    /** Returns the names that fields would have if nothing hid them, so that hiding a property does not rename it. */
    private static Map<Field, String> findNames(ObjectMapper mapper, JavaType type, List<Field> fields) {
        Map<Field, String> names = new HashMap<>();
        try {
            for (BeanPropertyDefinition property : mapper.getSerializationConfig()
                    .with(new NothingHidden())
                    .introspect(type)
                    .findProperties()) {
                Field field = findField(property, fields);
                if (field != null) {
                    names.putIfAbsent(field, property.getName());
                }
            }
            return names;
        } catch (IllegalArgumentException | IllegalStateException hiddenToResolveConflict) {
            return Map.of();
        }
    }

    /** A mapper caches the classes that it has seen, so each bean has its own. */
    static ObjectMapper createDefaultMapper(Class<?> type) {
        // With USE_PROPERTIES_BASED, Jackson prefers any other constructor to the one without parameters.
        boolean hasDefaultConstructor = Arrays.stream(type.getDeclaredConstructors())
                .anyMatch(constructor -> constructor.getParameterCount() == 0);
        return JsonMapper.builder()
                .typeFactory(WireCodec.typeFactory())
                .annotationIntrospector(new ParameterNames())
                .constructorDetector(
                        hasDefaultConstructor ? ConstructorDetector.DEFAULT : ConstructorDetector.USE_PROPERTIES_BASED)
                .visibility(PropertyAccessor.CREATOR, JsonAutoDetect.Visibility.NON_PRIVATE)
                .build();
    }

    /** The result is never resolved, so the mapper need not support the types of the properties. */
    static BeanDeserializerBase findDeserializer(ObjectMapper mapper, BeanDescription bean, @Nullable Class<?> builder)
            throws JsonMappingException {
        DeserializationContext context = ((DefaultDeserializationContext) mapper.getDeserializationContext())
                .createDummyInstance(mapper.getDeserializationConfig());
        JsonDeserializer<?> found = builder == null
                ? context.getFactory().createBeanDeserializer(context, bean.getType(), bean)
                : context.getFactory().createBuilderBasedDeserializer(context, bean.getType(), bean, builder);
        while (found != null && found.getDelegatee() != null) {
            found = found.getDelegatee();
        }
        if (!(found instanceof BeanDeserializerBase deserializer)) {
            throw new IllegalArgumentException("the mapper does not read it by its properties; use Conversion.of(...)");
        }
        return deserializer;
    }

    private static Executable findCreator(ValueInstantiator instantiator) {
        AnnotatedWithParams found = instantiator.canCreateFromObjectWith()
                ? instantiator.getWithArgsCreator()
                : instantiator.getDefaultCreator();
        if (found == null) {
            throw new IllegalArgumentException("Jackson finds no constructor for it; add one without parameters,"
                    + " annotate one with @JsonCreator, or compile with -parameters" + LOMBOK_HINT);
        }
        return makeAccessible((Executable) found.getMember());
    }

    private static Method findBuildMethod(DeserializationConfig config, Class<?> builder, BeanDescription bean)
            throws NoSuchMethodException {
        BeanDescription description = config.introspectForBuilder(config.constructType(builder), bean);
        JsonPOJOBuilder.Value settings = description.findPOJOBuilderConfig();
        String name = settings == null ? JsonPOJOBuilder.DEFAULT_BUILD_METHOD : settings.buildMethodName;
        AnnotatedMethod method = description.findMethod(name, null);
        if (method == null) {
            throw new NoSuchMethodException("its builder has no method " + name);
        }
        return makeAccessible(method.getAnnotated());
    }

    private static Mutator toMutator(BeanPropertyDefinition getter, SettableBeanProperty property) {
        Class<?> returned = getter.getAccessor().getType().getRawClass();
        Class<?> accepted = wrap(property.getType().getRawClass());
        boolean unwraps = returned == Optional.class && accepted != Optional.class && accepted != Object.class;
        if (!unwraps && !accepted.isAssignableFrom(wrap(returned))) {
            throw new IllegalArgumentException("its property " + getter.getName() + " is read as "
                    + returned.getSimpleName() + " but set as " + accepted.getSimpleName() + "; use one type");
        }
        return toMutator(property, unwraps);
    }

    private static Mutator toMutator(SettableBeanProperty property, boolean unwraps) {
        return property instanceof CreatorProperty
                ? new Mutator(null, property.getCreatorIndex(), unwraps)
                : new Mutator(makeAccessible(property.getMember().getMember()), -1, unwraps);
    }

    static Class<?> wrap(Class<?> type) {
        return MethodType.methodType(type).wrap().returnType();
    }

    private static <M extends Member> M makeAccessible(M member) {
        ((AccessibleObject) member).setAccessible(true);
        return member;
    }

    /** Reads the names that {@code javac -parameters} records, as the mapper of Spring Boot does. */
    private static final class ParameterNames extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public @Nullable String findImplicitPropertyName(AnnotatedMember member) {
            String annotated = super.findImplicitPropertyName(member);
            if (annotated == null && member instanceof AnnotatedParameter argument) {
                Parameter parameter = ((Executable) argument.getMember()).getParameters()[argument.getIndex()];
                return parameter.isNamePresent() ? parameter.getName() : null;
            }
            return annotated;
        }
    }

    private static final class NothingHidden extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public boolean hasIgnoreMarker(AnnotatedMember member) {
            return false;
        }

        @Override
        public JsonProperty.Access findPropertyAccess(Annotated member) {
            return JsonProperty.Access.AUTO;
        }
    }
}
