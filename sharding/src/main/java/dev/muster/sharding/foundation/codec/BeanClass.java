package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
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
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.AnnotatedWithParams;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WireBean;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reflective access to a JavaBean or Lombok class. Its components are the properties that a Jackson mapper can both read
 * and write, sorted by name, because reflection has no stable order.
 *
 * <p>The mapper only finds the getters, setters, constructor and builder. Values are encoded by their declared types,
 * as those of a record are. So the rules for releases cover each property, and nothing in the mapper's configuration
 * lets the data name a class. Thread safe.
 */
final class BeanClass implements RecordLikeClass {
    private static final ClassValue<Boolean> IS_BEAN = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            Conversion declared = Mappers.declarationsFor(type).find(type);
            return (declared instanceof Conversion.Bean
                            || (type.isAnnotationPresent(WireBean.class) && !SchemaDescriber.overlapsBuiltInType(type)))
                    && Converters.find(type) == null;
        }
    };

    private static final ClassValue<BeanClass> CACHE = new ClassValue<>() {
        @Override
        protected BeanClass computeValue(Class<?> type) {
            ObjectMapper mapper =
                    Mappers.declarationsFor(type).find(type) instanceof Conversion.Bean bean ? bean.mapper() : null;
            try {
                return new BeanClass(type, mapper == null ? createDefaultMapper(type) : mapper);
            } catch (JsonMappingException | ReflectiveOperationException | RuntimeException failure) {
                String reason = failure instanceof JsonMappingException invalid
                        ? invalid.getOriginalMessage()
                        : failure.getMessage();
                throw new IllegalArgumentException(
                        WireNames.displayName(type) + " cannot be serialized as a bean: " + reason, failure);
            }
        }
    };

    private final Class<?> type;
    private final List<Component> components;
    private final List<Mutator> mutators = new ArrayList<>();
    /** The constructor or factory method of the bean, or of its builder. */
    private final Executable creator;

    private final @Nullable Method buildMethod;
    /** The fields that hold the state of an instance, each with the component of its name if there is one. */
    private final Map<Field, Optional<Component>> fields = new LinkedHashMap<>();

    /** An instance with the initial values, if the creator has no parameters. Null until it is needed. */
    @SuppressWarnings("NullableOptional") // Null and empty have different meanings.
    private volatile @Nullable Optional<Object> blank;

    /**
     * How a component is set.
     *
     * @param member a setter or a field; null for a parameter of the creator
     * @param unwrapsOptional whether only the getter uses an {@code Optional}
     */
    private record Mutator(@Nullable Member member, int creatorIndex, boolean unwrapsOptional) {}

    private BeanClass(Class<?> type, ObjectMapper mapper) throws JsonMappingException, ReflectiveOperationException {

        this.type = type;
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
        List<BeanPropertyDefinition> properties = written.findProperties().stream()
                .filter(property -> property.getAccessor() != null && isSettable(settable.get(property.getName())))
                .sorted(Comparator.comparing(BeanPropertyDefinition::getName))
                .toList();
        this.components = properties.stream()
                .map(property -> new Component(
                        type,
                        property.getName(),
                        makeAccessible(property.getAccessor().getMember()),
                        "",
                        Component.Presence.LENIENT))
                .toList();
        properties.forEach(property ->
                mutators.add(toMutator(property, Objects.requireNonNull(settable.get(property.getName())))));
        if (mutators.stream().filter(mutator -> mutator.member() == null).count() < creator.getParameterCount()) {
            throw new IllegalArgumentException("a parameter of its constructor has no getter; add one");
        }
        List<String> names =
                properties.stream().map(BeanPropertyDefinition::getInternalName).toList();
        for (Field field : FieldComparison.instanceFieldsOf(type)) {
            int index = names.indexOf(field.getName());
            fields.put(makeAccessible(field), index < 0 ? Optional.empty() : Optional.of(components.get(index)));
        }
    }

    static boolean isBean(Class<?> type) {
        return IS_BEAN.get(type);
    }

    static BeanClass of(Class<?> type) {
        return CACHE.get(type);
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
                    + " annotate one with @JsonCreator, or compile with -parameters");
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

    private static boolean isSettable(@Nullable SettableBeanProperty property) {
        return property != null && !(property instanceof SetterlessProperty);
    }

    private static Mutator toMutator(BeanPropertyDefinition getter, SettableBeanProperty property) {
        Class<?> returned = getter.getAccessor().getType().getRawClass();
        Class<?> accepted =
                MethodType.methodType(property.getType().getRawClass()).wrap().returnType();
        boolean unwraps = returned == Optional.class && accepted != Optional.class && accepted != Object.class;
        if (!unwraps
                && !accepted.isAssignableFrom(
                        MethodType.methodType(returned).wrap().returnType())) {
            throw new IllegalArgumentException("its property " + getter.getName() + " is read as "
                    + returned.getSimpleName() + " but set as " + accepted.getSimpleName() + "; use one type");
        }
        return property instanceof CreatorProperty
                ? new Mutator(null, property.getCreatorIndex(), unwraps)
                : new Mutator(makeAccessible(property.getMember().getMember()), -1, unwraps);
    }

    private static <M extends Member> M makeAccessible(M member) {
        ((AccessibleObject) member).setAccessible(true);
        return member;
    }

    @Override
    public List<Component> components() {
        return components;
    }

    /** A property that is not set keeps the value that the constructor or the builder has given it. */
    @Override
    public boolean hasDefault(int index) {
        return mutators.get(index).member() != null;
    }

    /** Avoids passing the owner's values to another instance, whose setters or constructor may point them at it. */
    @Override
    public boolean isDefault(Object owner, int index) {
        Optional<Object> initial = blank;
        if (initial == null) {
            if (creator.getParameterCount() > 0 && holdsBeans(owner, other -> !hasDefault(other))) {
                return false;
            }
            initial = createBlank(owner);
            blank = creator.getParameterCount() == 0 ? initial : null;
        }
        if (initial.isEmpty()) { // A builder may require values.
            return buildMethod != null
                    && !holdsBeans(owner, other -> true)
                    && RecordLikeClass.super.isDefault(owner, index);
        }
        Component component = components.get(index);
        try {
            return Objects.deepEquals(component.readValue(initial.get()), component.readValue(owner));
        } catch (IllegalStateException getterNeedsValue) {
            return false;
        }
    }

    /** Returns whether one of the selected components has a value that may contain a bean. */
    private boolean holdsBeans(Object owner, IntPredicate isSelected) {
        JavaType ownerType = WireCodec.typeFactory().constructType(type);
        return IntStream.range(0, components.size())
                .filter(isSelected)
                .mapToObj(components::get)
                .anyMatch(component -> component.readValue(owner) != null
                        && SchemaDescriber.containsBean(component.resolveType(ownerType), new HashSet<>()));
    }

    private Optional<Object> createBlank(Object owner) {
        BitSet all = new BitSet();
        all.set(0, components.size());
        try {
            return Optional.of(create(RecordValues.of(owner).toArray(), all));
        } catch (ReflectiveOperationException needsValues) {
            return Optional.empty();
        }
    }

    @Override
    public Object create(@Nullable Object[] arguments, BitSet omitted) throws ReflectiveOperationException {
        @Nullable Object[] parameters = new Object[creator.getParameterCount()];
        for (int index = 0; index < arguments.length; index++) {
            if (!hasDefault(index)) {
                parameters[mutators.get(index).creatorIndex()] = argumentAt(arguments, index);
            }
        }
        Object target = creator instanceof Constructor<?> constructor
                ? constructor.newInstance(parameters)
                : ((Method) creator).invoke(null, parameters);
        for (int index = omitted.nextClearBit(0); index < arguments.length; index = omitted.nextClearBit(index + 1)) {
            target = set(target, index, argumentAt(arguments, index));
        }
        return buildMethod == null ? target : buildMethod.invoke(target);
    }

    private @Nullable Object argumentAt(@Nullable Object[] arguments, int index) {
        return mutators.get(index).unwrapsOptional() && arguments[index] instanceof Optional<?> optional
                ? optional.orElse(null)
                : arguments[index];
    }

    /** Returns the object on which to set the next property, which a builder may replace. */
    private Object set(Object target, int index, @Nullable Object value) throws ReflectiveOperationException {
        Member member = mutators.get(index).member();
        if (value == null && buildMethod == null && components.get(index).readValue(target) == null) {
            return target; // The setter may reject null for a property that was never set.
        } else if (member instanceof Field field) {
            field.set(target, value);
        } else if (member instanceof Method setter) {
            Object result = setter.invoke(target, value);
            return buildMethod != null && buildMethod.getDeclaringClass().isInstance(result) ? result : target;
        }
        return target;
    }

    static UnserializableMessage newSubclassRefusal(Object value) {
        return new UnserializableMessage(
                value.getClass().getName() + " extends a bean, and would be read back as that bean;"
                        + " copy it into the declared class, or use a sealed interface of beans");
    }

    /**
     * Returns a field that a decoded copy lacks, although their components are the same.
     *
     * @param owners the objects that contain the bean, to which a field may refer back
     */
    Optional<Field> findLostField(Object bean, Object copy, Set<Object> owners) {
        return fields.entrySet().stream()
                .filter(entry -> {
                    Object value = FieldComparison.read(entry.getKey(), bean);
                    return !entry.getValue()
                                    .map(component -> isExposed(value, entry.getKey(), component.readValue(bean)))
                                    .orElse(false)
                            && !FieldComparison.isSame(value, FieldComparison.read(entry.getKey(), copy), owners);
                })
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** Returns whether a getter has returned all that its field holds. It may substitute a value for an unset field. */
    private static boolean isExposed(@Nullable Object value, Field field, @Nullable Object returned) {
        return value == null
                || (SchemaDescriber.isScalar(value.getClass()) && value.equals(returned))
                || value.equals(KotlinClass.defaultValueOf(field.getType()))
                || FieldComparison.isSame(
                        value, returned instanceof Optional<?> optional ? optional.orElse(null) : returned);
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
}
