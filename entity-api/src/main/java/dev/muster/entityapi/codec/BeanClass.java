package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.BeanProperties.Mutator;
import dev.muster.entityapi.codec.BeanProperties.Property;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WireBean;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A JavaBean or Lombok class as the store sees it (ADR 97). Its components are the properties that Jackson both reads
 * and writes, and its <em>internal fields</em>: all other fields that are not transient. A back reference, and an
 * internal field of an unsupported type, are not stored, so the constructor or a setter must restore them.
 *
 * <p>{@link #restore} runs the constructor and the setters, because they rebuild what is not stored. It then assigns
 * each stored value that they have not reproduced to its field. Thread safe.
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
            return new BeanClass(type);
        }
    };

    private final Class<?> type;
    private final List<Component> components;
    private final List<Property> properties;
    /** The constructor or factory method of the bean, or of its builder. */
    private final Executable creator;

    private final @Nullable Method buildMethod;
    /** The fields that hold the state of an instance, each with the component of its name if there is one. */
    private final Map<Field, Optional<Component>> fields = new LinkedHashMap<>();

    /** An instance with the initial values, if the creator has no parameters. Null until it is needed. */
    @SuppressWarnings("NullableOptional") // Null and empty have different meanings.
    private volatile @Nullable Optional<Object> blank;

    private BeanClass(Class<?> type) {
        BeanProperties found = BeanProperties.of(type);
        this.type = type;
        this.creator = found.creator();
        this.buildMethod = found.buildMethod();
        this.properties = found.list().stream()
                .filter(property -> !property.isInternal() || property.isParameter() || canStore(property.component()))
                .toList();
        properties.forEach(property -> FinalFields.requireRestorable(found, property));
        this.components = properties.stream().map(Property::component).toList();
        for (Property property : found.list()) {
            if (property.field() != null) {
                fields.put(property.field(), Optional.of(property.component()).filter(components::contains));
            }
        }
    }

    static boolean isBean(Class<?> type) {
        return IS_BEAN.get(type);
    }

    static BeanClass of(Class<?> type) {
        return CACHE.get(type);
    }

    /** A field is a back reference if it has the class of its owner, or a type whose properties contain that class. */
    private static boolean canStore(Component field) {
        Class<?> owner = field.owner();
        SchemaDescriber describer = SchemaDescriber.withoutInternalFields();
        try {
            describer.describe(field.resolveType(WireCodec.typeFactory().constructType(owner)), field.name());
        } catch (IllegalArgumentException unsupported) {
            return false;
        }
        return field.type() != owner
                && !describer.hasFoundInComponent(owner)
                && !WireNames.droppedComponentsOf(owner).contains(field.name());
    }

    /** Returns whether the bean has a field of this name that is neither stored nor declared as dropped. */
    boolean hasUnstoredField(String name) {
        return !WireNames.droppedComponentsOf(type).contains(name)
                && BeanProperties.of(type).list().stream()
                        .anyMatch(
                                property -> property.component().name().equals(name) && !properties.contains(property));
    }

    /** Returns the value of the field behind a component; null if it has no such field. */
    @Nullable
    Object readField(Object bean, String name) {
        for (Property property : properties) {
            if (property.field() != null && property.component().name().equals(name)) {
                return FieldComparison.read(property.field(), bean);
            }
        }
        return null;
    }

    boolean isInternal(int index) {
        return properties.get(index).isInternal();
    }

    @Override
    public List<Component> components() {
        return components;
    }

    /** A property that is not set keeps the value that the constructor or the builder has given it. */
    @Override
    public boolean hasDefault(int index) {
        return !properties.get(index).isParameter();
    }

    /** Compares with {@code equals}, on which the {@link CanonicalEncoding} depends. */
    @Override
    public boolean isDefault(Object owner, int index) {
        return isInitial(owner, index, Objects::deepEquals);
    }

    /**
     * Returns whether a property is a collection that {@link #fillIfNull} makes empty when it is missing. A Kotlin
     * property can be null only if it is nullable, and null in an internal field may stand for a pending computation.
     */
    boolean isEmptyInsteadOfNull(int index) {
        return !isInternal(index)
                && properties.get(index).field() != null
                && KotlinMetadata.of(type).kind() == KotlinMetadata.Kind.JAVA
                && EmptyCollections.isEmptyWhenMissing(components.get(index));
    }

    boolean isInitiallyNull(Object owner, int index) {
        return isInitial(owner, index, (initial, own) -> initial == null);
    }

    /** Gives a missing property a value, unless the constructor or a setter has done so. */
    void fillIfNull(Object bean, int index, Object empty) throws IllegalAccessException {
        if (holds(bean, index, null)) {
            assign(bean, index, empty);
        }
    }

    boolean hasInitialContent(Object owner, int index) {
        return isInitial(owner, index, BeanValues::hasSameContent);
    }

    /** Avoids passing the owner's values to another instance, whose setters or constructor may point them at it. */
    private boolean isInitial(Object owner, int index, BiPredicate<@Nullable Object, @Nullable Object> isSame) {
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
            return isSame.test(component.readValue(initial.get()), component.readValue(owner));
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
                        && SchemaDescriber.containsBean(component.resolveType(ownerType)));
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

    /** Creates a bean from a caller's input, which only its constructor, its builder and its setters receive. */
    @Override
    public Object create(@Nullable Object[] arguments, BitSet omitted) throws ReflectiveOperationException {
        Object target = instantiate(arguments);
        for (int index = omitted.nextClearBit(0); index < arguments.length; index = omitted.nextClearBit(index + 1)) {
            target = set(target, index, arguments[index]);
        }
        return buildMethod == null ? target : buildMethod.invoke(target);
    }

    /**
     * Recreates an encoded bean, whatever its setters do with the values.
     *
     * @param isComplete false if the writer relied on the setters, whose results for the properties are then kept
     * @param restored the beans of this decoding so far, each with the step that assigns its stored values again
     */
    Object restore(
            @Nullable Object[] values,
            BitSet omitted,
            boolean[] isStored,
            boolean isComplete,
            IdentityHashMap<Object, Assignment> restored)
            throws ReflectiveOperationException {
        Map<Integer, ReflectiveOperationException> refusals = new HashMap<>();
        Object target = instantiate(values);
        for (int index = omitted.nextClearBit(0); index < values.length; index = omitted.nextClearBit(index + 1)) {
            try {
                // The setter of a write-only field may be as slow as a password hash, but a builder may require it.
                // An incomplete writer has stored only properties, and relied on their setters.
                if ((buildMethod != null || !isComplete || !isInternal(index))
                        && !(isComplete && lacksSetter(index) && refill(target, index, values[index]))) {
                    target = set(target, index, values[index]);
                }
            } catch (InvocationTargetException refusal) {
                if (!isComplete && !isInternal(index)) {
                    throw refusal;
                }
                refusals.put(index, refusal);
            }
        }
        Object bean = buildMethod == null ? target : buildMethod.invoke(target);
        for (int index = 0; index < values.length; index++) {
            if (isInternal(index) && (values[index] instanceof Collection || values[index] instanceof Map)) {
                restoreContainer(bean, index, values[index]);
            }
        }
        List<Object> children = new ArrayList<>();
        BeanValues.forEachBean(values, children::add);
        Assignment assignment = () -> {
            for (Object child : children) { // A setter may have stamped the beans that it was given.
                restored.getOrDefault(child, () -> {}).run();
            }
            if (isComplete) {
                assignAll(bean, values, isStored);
            } else {
                assignInternalFields(bean, values, isStored);
            }
        };
        assignment.run();
        for (Map.Entry<Integer, ReflectiveOperationException> refused : refusals.entrySet()) {
            if (!holds(bean, refused.getKey(), values[refused.getKey()])) {
                throw refused.getValue();
            }
        }
        restored.put(bean, assignment);
        return bean;
    }

    @FunctionalInterface
    interface Assignment {
        void run() throws ReflectiveOperationException;
    }

    /** Keeps what depends on a container: an index that its setter builds, its order, and views of it. */
    private void restoreContainer(Object bean, int index, @Nullable Object value) throws ReflectiveOperationException {
        if (buildMethod != null || holds(bean, index, value)) {
            return;
        }
        try {
            if (!lacksSetter(index)) {
                set(bean, index, value);
            }
        } catch (InvocationTargetException ignored) {
            // The stored value is assigned instead.
        }
        if (!holds(bean, index, value)) {
            refill(bean, index, value);
        }
    }

    /** Fills a final or sorted container instead of replacing it, and returns whether the bean then has the value. */
    @SuppressWarnings("ReferenceEquality") // A container that all instances share must not be changed.
    private boolean refill(Object bean, int index, @Nullable Object value) throws ReflectiveOperationException {
        Field field = properties.get(index).field();
        if (field == null
                || buildMethod != null
                || creator.getParameterCount() > 0
                || !(value instanceof Collection || value instanceof Map)) {
            return false;
        }
        Object container = field.get(bean);
        boolean isKept = Modifier.isFinal(field.getModifiers())
                || (isInternal(index) && (container instanceof SortedMap || container instanceof SortedSet));
        // A wrapper or a view, which are nested classes, may write through to a shared container.
        if (container == null
                || !isKept
                || container.getClass().isMemberClass()
                || container == field.get(instantiate(new Object[0]))) {
            return false;
        }
        BeanValues.refill(container, value);
        return holds(bean, index, value);
    }

    boolean lacksSetter(int index) {
        Mutator mutator = properties.get(index).mutator();
        return mutator == null || mutator.member() instanceof Field;
    }

    /** Assigns the values of properties that have since been hidden, and leaves the others as they are. */
    private void assignInternalFields(Object bean, @Nullable Object[] values, boolean[] isStored)
            throws ReflectiveOperationException {
        if (IntStream.range(0, values.length).anyMatch(index -> isStored[index] && isInternal(index))) {
            @Nullable Object[] current = values.clone();
            for (int index = 0; index < values.length; index++) {
                if (isStored[index] && !isInternal(index)) {
                    current[index] = components.get(index).readValue(bean);
                }
            }
            assignAll(bean, current, isStored);
        }
    }

    private void assignAll(Object bean, @Nullable Object[] values, boolean[] isStored)
            throws ReflectiveOperationException {
        for (int index = 0; index < values.length; index++) {
            if (isStored[index] && isInternal(index) && !holds(bean, index, values[index])) {
                assign(bean, index, values[index]);
            }
        }
        // Properties come last, because a release that lacks an internal field may have left that field outdated.
        for (int index = 0; index < values.length; index++) {
            if (isStored[index]
                    && !isInternal(index)
                    && !holds(bean, index, values[index])
                    && !assign(bean, index, values[index])
                    && buildMethod == null) {
                set(bean, index, values[index]);
            }
        }
    }

    private boolean holds(Object bean, int index, @Nullable Object value) {
        try {
            return BeanValues.hasSameContent(value, components.get(index).readValue(bean));
        } catch (IllegalStateException getterNeedsValue) {
            return false;
        }
    }

    /** Returns false if the component has no field that can hold the value. */
    private boolean assign(Object bean, int index, @Nullable Object value) throws IllegalAccessException {
        Field field = properties.get(index).field();
        if (field == null) {
            return false;
        }
        Object content = value instanceof Optional<?> optional && field.getType() != Optional.class
                ? optional.orElse(null)
                : value;
        boolean fits = content == null
                ? !field.getType().isPrimitive()
                : BeanProperties.wrap(field.getType()).isInstance(content);
        if (fits) {
            Object previous = field.get(bean);
            field.set(bean, BeanValues.copyContainer(content));
            if (!holds(bean, index, value)) {
                field.set(bean, previous); // The getter converts the field, so only the setter can fill it.
            }
        }
        return fits;
    }

    private Object instantiate(@Nullable Object[] arguments) throws ReflectiveOperationException {
        @Nullable Object[] parameters = new Object[creator.getParameterCount()];
        for (int index = 0; index < arguments.length; index++) {
            Mutator mutator = properties.get(index).mutator();
            if (mutator != null && mutator.member() == null) {
                parameters[mutator.creatorIndex()] = toArgument(mutator, arguments[index]);
            }
        }
        return creator instanceof Constructor<?> constructor
                ? constructor.newInstance(parameters)
                : ((Method) creator).invoke(null, parameters);
    }

    /** The application's code gets a copy of a collection, because it may change its argument. */
    private static @Nullable Object toArgument(Mutator mutator, @Nullable Object value) {
        Object content =
                mutator.unwrapsOptional() && value instanceof Optional<?> optional ? optional.orElse(null) : value;
        return BeanValues.copyContainer(content);
    }

    /** Returns the object on which to set the next property, which a builder may replace. */
    private Object set(Object target, int index, @Nullable Object argument) throws ReflectiveOperationException {
        Mutator mutator = properties.get(index).mutator();
        if (mutator == null || mutator.member() == null) {
            return target;
        }
        Member member = mutator.member();
        Object value = toArgument(mutator, argument);
        if (value == null && buildMethod == null && holds(target, index, null)) {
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
}
