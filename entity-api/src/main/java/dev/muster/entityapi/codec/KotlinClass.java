package dev.muster.entityapi.codec;

import dev.muster.entityapi.codec.Component.Presence;
import dev.muster.entityapi.codec.KotlinMetadata.Kind;
import dev.muster.entityapi.codec.KotlinMetadata.Parameter;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reflective access to a Kotlin data class or object. It verifies that the constructor properties hold all of the
 * class's state, and creates instances from them. Thread safe.
 */
public final class KotlinClass implements RecordLikeClass {
    private static final String CONSTRUCTOR_MARKER = "kotlin.jvm.internal.DefaultConstructorMarker";

    private static final ClassValue<KotlinClass> CACHE = new ClassValue<>() {
        @Override
        protected KotlinClass computeValue(Class<?> type) {
            try {
                return new KotlinClass(type);
            } catch (ReflectiveOperationException | InaccessibleObjectException failure) {
                throw new IllegalArgumentException(
                        WireNames.displayName(type) + " cannot be serialized: " + failure, failure);
            }
        }
    };

    private final Class<?> type;
    private final List<Parameter> parameters;
    private final List<Component> components;
    /** The {@code INSTANCE} field of an object; null for a data class. */
    private final @Nullable Field instance;

    private final @Nullable Constructor<?> primaryConstructor;
    /**
     * The synthetic constructor that evaluates default arguments. After the regular parameters, it takes bit masks of
     * the omitted ones and a marker.
     */
    private final @Nullable Constructor<?> defaultsConstructor;

    private KotlinClass(Class<?> type) throws ReflectiveOperationException {
        this.type = type;
        KotlinMetadata metadata = KotlinMetadata.of(type);
        boolean isObject = metadata.kind() == Kind.OBJECT;
        this.parameters = metadata.parameters();
        List<Field> fields = new ArrayList<>();
        for (Parameter parameter : parameters) {
            Field field = type.getDeclaredField(parameter.name());
            field.setAccessible(true);
            fields.add(field);
            KotlinMetadata.loadClass(parameter.className(), type)
                    .filter(KotlinValueClass::isValueClass)
                    .ifPresent(valueClass -> KotlinValueClass.requireSupported(
                            valueClass, "property " + parameter.name() + " of " + WireNames.displayName(type)));
        }
        Class<?>[] types = fields.stream().map(Field::getType).toArray(Class<?>[]::new);
        List<Component> all = new ArrayList<>();
        for (int index = 0; index < types.length; index++) {
            String explicitName = Component.findExplicitName(type, types, index);
            all.add(new Component(
                    type,
                    fields.get(index).getName(),
                    fields.get(index),
                    explicitName,
                    presenceOf(parameters.get(index), types[index])));
        }
        this.components = List.copyOf(all);
        requireNoOtherState(isObject);
        this.instance = isObject ? type.getDeclaredField("INSTANCE") : null;
        if (instance != null) {
            instance.setAccessible(true);
        }
        this.primaryConstructor = isObject ? null : findConstructor(List.of(types));
        this.defaultsConstructor =
                parameters.stream().anyMatch(Parameter::hasDefault) ? findDefaultsConstructor(types) : null;
    }

    /**
     * Returns the cached description of a data class or object.
     *
     * @throws IllegalArgumentException if encoding an instance would lose some of its state
     */
    static KotlinClass of(Class<?> type) {
        return CACHE.get(type);
    }

    static boolean isDataClassOrObject(Class<?> type) {
        Kind kind = KotlinMetadata.of(type).kind();
        return !type.isRecord() && (kind == Kind.DATA_CLASS || kind == Kind.OBJECT);
    }

    /** Whether a class is {@code kotlin.Unit}, which is encoded like {@code Void}. */
    public static boolean isUnit(Class<?> type) {
        return type.getName().equals("kotlin.Unit");
    }

    @Override
    public List<Component> components() {
        return components;
    }

    @Override
    public boolean hasDefault(int index) {
        return parameters.get(index).hasDefault();
    }

    @Override
    public Object create(@Nullable Object[] arguments, BitSet omitted) throws ReflectiveOperationException {
        if (instance != null) {
            return instance.get(null);
        }
        Constructor<?> constructor = omitted.isEmpty() ? primaryConstructor : defaultsConstructor;
        if (constructor == null) {
            throw new AssertionError(type + " has no default arguments for the parameters " + omitted);
        }
        if (omitted.isEmpty()) {
            return constructor.newInstance(arguments);
        }
        @Nullable Object[] all = Arrays.copyOf(arguments, constructor.getParameterCount());
        int[] masks = new int[maskCount()];
        for (int index = omitted.nextSetBit(0); index >= 0; index = omitted.nextSetBit(index + 1)) {
            masks[index / Integer.SIZE] |= 1 << (index % Integer.SIZE);
            all[index] = defaultValueOf(components.get(index).type());
        }
        for (int mask = 0; mask < masks.length; mask++) {
            all[arguments.length + mask] = masks[mask];
        }
        return constructor.newInstance(all);
    }

    /** The value of an uninitialized field of a type: null, 0 or false. */
    static @Nullable Object defaultValueOf(Class<?> type) {
        return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
    }

    private static Presence presenceOf(Parameter parameter, Class<?> type) {
        if (parameter.isNullable()) {
            return Presence.NULLABLE;
        }
        boolean acceptsNull = isUnit(type) || OptionalModule.isOptional(type);
        return parameter.hasDefault() || acceptsNull ? Presence.LENIENT : Presence.REQUIRED;
    }

    private void requireNoOtherState(boolean isObject) {
        String messagePrefix = WireNames.displayName(type) + " cannot be serialized: ";
        if (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
            throw new IllegalArgumentException(
                    messagePrefix + "it implements a collection interface; keep the collection in a property only");
        }
        if (Map.Entry.class.isAssignableFrom(type) || Number.class.isAssignableFrom(type)) {
            throw new IllegalArgumentException(messagePrefix
                    + "it is a Map.Entry or a Number, whose properties are not written; remove that supertype");
        }
        for (Component component : components) {
            if (Modifier.isTransient(component.reader().getModifiers())) {
                throw new IllegalArgumentException(messagePrefix + "the constructor property " + component.name()
                        + " is @Transient, but all constructor properties are stored; move it to the class body");
            }
        }
        Set<String> names = Set.copyOf(parameters.stream().map(Parameter::name).toList());
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                int modifiers = field.getModifiers();
                // The properties of an object are static fields. Final ones are not state, because they are the same on
                // every node.
                boolean isState = isObject
                        ? !Modifier.isFinal(modifiers) && (owner == type || !Modifier.isStatic(modifiers))
                        : !Modifier.isStatic(modifiers) && !names.contains(field.getName());
                boolean isDerived = field.isSynthetic()
                        || Modifier.isTransient(modifiers)
                        || field.getType().getName().equals("kotlin.Lazy");
                if (isState && !isDerived) {
                    throw new IllegalArgumentException(messagePrefix + "the property " + field.getName() + " of "
                            + WireNames.displayName(owner)
                            + " would be lost; declare it in the primary constructor of a"
                            + " data class, compute it with get() or by lazy, or mark it @Transient");
                }
            }
        }
    }

    private Constructor<?> findDefaultsConstructor(Class<?>[] types) throws ReflectiveOperationException {
        List<Class<?>> all = new ArrayList<>(List.of(types));
        all.addAll(Collections.nCopies(maskCount(), int.class));
        all.add(Class.forName(CONSTRUCTOR_MARKER, false, type.getClassLoader()));
        return findConstructor(all);
    }

    private Constructor<?> findConstructor(List<Class<?>> parameterTypes) throws NoSuchMethodException {
        Constructor<?> constructor = type.getDeclaredConstructor(parameterTypes.toArray(Class<?>[]::new));
        constructor.setAccessible(true);
        return constructor;
    }

    private int maskCount() {
        return (parameters.size() + Integer.SIZE - 1) / Integer.SIZE;
    }
}
