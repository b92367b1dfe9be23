package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.membership.log.MutedThreads;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.AlwaysReadable;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Checks that the values of one type would be read back whole. Thread safe.
 *
 * <p>The decoder puts elements into collections of the declared type, and passes components to constructors. Either can
 * lose data: a comparator or an identity set keeps elements apart that the new collection merges, and a constructor may
 * reject or alter what it has produced itself. This class performs these two steps in memory, which is much cheaper
 * than decoding because it shares the content of all strings with the original.
 *
 * <p>Constructors first get read-only collections. A constructor that keeps such an argument has not changed it, so
 * nothing needs to be compared. If a constructor throws, the check is repeated with mutable copies, as the decoder
 * would pass them, and the results are compared with the original.
 */
final class ReadBackCheck {
    private static final Logger LOG = OneLineLogger.of(ReadBackCheck.class);

    private static final ClassValue<AtomicBoolean> HAS_WARNED_OF_ORDER = new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> type) {
            return new AtomicBoolean();
        }
    };

    // Values within these bounds are certainly within the limits of the parser.
    private static final int SAFE_KEY_CHARS = WireCodec.MAX_KEY_CHARS / 3;
    private static final int SAFE_NUMBER_BITS = 1000;
    private static final int SAFE_DEPTH = WireCodec.MAX_NESTING_DEPTH / 2;

    private static final Copier SHARED = new ScalarCopier(Object.class);

    private static final Set<Class<?>> IMMUTABLE_CLASSES = Set.copyOf(List.of(
            List.of().getClass(),
            List.of(1).getClass(),
            Set.of().getClass(),
            Set.of(1).getClass(),
            Map.of().getClass(),
            Map.of(1, 1).getClass()));
    private static final Set<Class<?>> HASH_CLASSES =
            Set.of(HashSet.class, LinkedHashSet.class, HashMap.class, LinkedHashMap.class);

    private final Copier root;

    /** Whether a constructor is known to modify its arguments, so that a pass with read-only ones is futile. */
    private volatile boolean needsMutableCopies;

    /** Indicates that a value would lose data. The message contains no part of the value. */
    static final class DataLossException extends Exception {
        private static final long serialVersionUID = 1L;

        DataLossException(String message) {
            super(message);
        }
    }

    /** Builds what the decoder would build from a value of one declared type. */
    private interface Copier {
        Object copy(Object value, Pass pass) throws DataLossException, ReflectiveOperationException;
    }

    /** Copies an immutable value. After an unchecked cast, it may not be of the declared class. */
    private record ScalarCopier(Class<?> declared) implements Copier {
        /** Gives the most common types a new identity, as the decoder does, because a constructor may compare with {@code ==}. */
        @Override
        public Object copy(Object value, Pass pass) throws DataLossException {
            checkClass(declared, value, pass);
            if (value instanceof String text) {
                return text.isEmpty() ? "" : new String(text);
            } else if (value instanceof Long number) {
                return number.longValue();
            } else if (value instanceof Integer number) {
                return number.intValue();
            } else if (value instanceof Double number) {
                return number.doubleValue();
            } else if (value instanceof UUID id) {
                return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
            }
            return value;
        }
    }

    /** The state of one check. */
    private static final class Pass {
        private final boolean isReadOnly;
        private int depth;
        private boolean needsDecoding;

        /** The number of objects built so far that a constructor can modify in place. */
        private int mutableParts;

        Pass(boolean isReadOnly) {
            this.isReadOnly = isReadOnly;
        }

        /** Returns the form in which a constructor gets a new collection or map. */
        Object expose(Object container) {
            if (!isReadOnly) {
                mutableParts++;
                return container;
            }
            return readOnlyViewOf(container);
        }

        @Nullable
        Object copy(Copier copier, @Nullable Object value) throws DataLossException, ReflectiveOperationException {
            if (value == null || copier == SHARED) {
                return value;
            }
            depth++;
            needsDecoding |= depth > SAFE_DEPTH;
            Object copy = copier.copy(value, this);
            depth--;
            return copy;
        }
    }

    ReadBackCheck(JavaType type) {
        this.root = copierOf(type, new HashMap<>());
    }

    /**
     * Checks a value that has been encoded. Returns false if only decoding can show whether it is readable, because it
     * is close to a limit of the parser, has a part of an undeclared class, or has made user code throw.
     */
    boolean isCertainlyReadable(@Nullable Object value) throws DataLossException {
        if (!needsMutableCopies) {
            Pass pass = new Pass(true);
            if (completes(pass, value)) {
                return !pass.needsDecoding;
            }
        }
        Pass pass = new Pass(false);
        if (!completes(pass, value)) {
            return false;
        }
        needsMutableCopies = true;
        return !pass.needsDecoding;
    }

    private boolean completes(Pass pass, @Nullable Object value) throws DataLossException {
        try {
            pass.copy(root, value);
            return true;
        } catch (ReflectiveOperationException | RuntimeException thrown) {
            return false;
        }
    }

    private static Copier copierOf(JavaType type, Map<JavaType, Copier> records) {
        Class<?> raw = type.getRawClass();
        if (raw == BigInteger.class || raw == BigDecimal.class) {
            return (value, pass) -> checkNumber(raw, value, pass);
        } else if (raw == URI.class) {
            Copier scalar = new ScalarCopier(raw);
            return (value, pass) -> scalar.copy(requireParsable(value), pass);
        } else if (raw.isPrimitive() || KotlinClass.isUnit(raw) || raw.isAnnotationPresent(AlwaysReadable.class)) {
            return SHARED;
        } else if (raw.isEnum()) {
            return new ScalarCopier(raw);
        } else if (type.isContainerType()) {
            Copier content = copierOf(type.getContentType(), records);
            if (raw.isArray()) {
                return (value, pass) -> copyArray(raw, value, content, pass);
            }
            boolean canShare = type.isMapLikeType() && SchemaDescriber.isDeeplyImmutable(type.getContentType());
            return type.isMapLikeType()
                    ? (value, pass) ->
                            copyMap(raw, type.getKeyType().getRawClass(), (Map<?, ?>) value, content, canShare, pass)
                    : (value, pass) -> copyCollection(raw, (Collection<?>) value, content, pass);
        } else if (raw == Optional.class) {
            Copier content = copierOf(Objects.requireNonNull(OptionalModule.valueTypeOf(type)), records);
            return (value, pass) -> Optional.ofNullable(pass.copy(content, ((Optional<?>) value).orElse(null)));
        } else if (KotlinValueClass.isValueClass(raw)) {
            KotlinValueClass valueClass = KotlinValueClass.of(raw);
            Copier content = copierOf(valueClass.wrappedType(type), records);
            return (value, pass) -> valueClass.wrap(content.copy(valueClass.unwrap(value), pass));
        } else if (Component.isRecordLike(raw)) {
            Copier known = records.get(type);
            return known == null ? new RecordCopier(type, records) : known;
        } else if (WireNames.isSealedHierarchy(raw)) {
            Map<Class<?>, Copier> leaves = new HashMap<>();
            for (Class<?> leaf : WireNames.leafSubtypes(raw)) {
                if (Component.isRecordLike(leaf)) {
                    leaves.put(leaf, copierOf(WireCodec.typeFactory().constructSpecializedType(type, leaf), records));
                }
            }
            Copier others = new ScalarCopier(raw);
            return (value, pass) ->
                    leaves.getOrDefault(value.getClass(), others).copy(value, pass);
        }
        return new ScalarCopier(raw);
    }

    /** {@link URI#relativize} can return a URI whose text is not valid, such as {@code 07:00.pdf}. */
    private static Object requireParsable(Object value) {
        if (value instanceof URI uri) {
            URI unused = URI.create(uri.toString());
        }
        return value;
    }

    /** An object of another class, which an unchecked cast can produce, is stored in a form that may not be parsable. */
    private static void checkClass(Class<?> declared, @Nullable Object value, Pass pass) throws DataLossException {
        if (value == null || declared.isInstance(value)) {
            return;
        }
        // Jackson would write false, or the constant with the same ordinal.
        if (declared == Boolean.class || (declared.isEnum() && value instanceof Enum)) {
            throw new DataLossException(
                    "it has a " + value.getClass().getName() + " in place of a " + declared.getName());
        }
        pass.needsDecoding = true;
    }

    private static void checkKey(Class<?> declared, Object key, Pass pass) throws DataLossException {
        if (key instanceof Enum) {
            checkClass(declared, key, pass);
        }
        pass.needsDecoding |= !declared.isInstance(key) || isLongKey(requireParsable(key));
    }

    private static Object checkNumber(Class<?> declared, Object number, Pass pass) {
        if (!declared.isInstance(number)) {
            pass.needsDecoding = true;
            return number;
        }
        BigInteger digits = number instanceof BigDecimal decimal ? decimal.unscaledValue() : (BigInteger) number;
        pass.needsDecoding |= digits.bitLength() > SAFE_NUMBER_BITS;
        return number;
    }

    private static Object copyArray(Class<?> declared, Object array, Copier content, Pass pass)
            throws DataLossException, ReflectiveOperationException {
        int length = Array.getLength(array);
        Object copy = Array.newInstance(declared.getComponentType(), length);
        System.arraycopy(array, 0, copy, 0, length);
        pass.mutableParts++;
        for (int index = 0; content != SHARED && index < length; index++) {
            Array.set(copy, index, pass.copy(content, Array.get(array, index)));
        }
        return copy;
    }

    private static Object copyCollection(Class<?> declared, Collection<?> elements, Copier content, Pass pass)
            throws DataLossException, ReflectiveOperationException {
        if (pass.isReadOnly && content instanceof ScalarCopier scalar) {
            Object view = findView(declared, elements);
            if (view != null) {
                for (Object element : elements) {
                    checkClass(scalar.declared(), element, pass);
                }
                return view;
            }
        }
        Collection<@Nullable Object> copy;
        if (declared == SortedSet.class) {
            copy = new TreeSet<>();
        } else {
            copy = declared == Set.class ? new LinkedHashSet<>(2 * elements.size()) : new ArrayList<>(elements.size());
        }
        for (Object element : elements) {
            if (element == null && declared == SortedSet.class) {
                throw new DataLossException("a SortedSet in it contains null; declare it as a Set or a List");
            } else if (!copy.add(pass.copy(content, element))) {
                throw duplicateIn(declared);
            }
        }
        return pass.expose(copy);
    }

    private static Object copyMap(
            Class<?> declared, Class<?> keyType, Map<?, ?> map, Copier content, boolean canShareValues, Pass pass)
            throws DataLossException, ReflectiveOperationException {
        Object view = pass.isReadOnly && canShareValues ? findView(declared, map) : null;
        if (view != null) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                checkKey(keyType, entry.getKey(), pass);
                pass.copy(content, entry.getValue());
            }
            return view;
        }
        Map<Object, @Nullable Object> copy =
                declared == SortedMap.class ? new TreeMap<>() : new LinkedHashMap<>(2 * map.size());
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            checkKey(keyType, entry.getKey(), pass);
            int size = copy.size();
            copy.put(entry.getKey(), pass.copy(content, entry.getValue()));
            if (copy.size() == size) {
                throw duplicateIn(declared);
            }
        }
        return pass.expose(copy);
    }

    /**
     * Returns a read-only view of a list, or of a set or map that compares its immutable keys as the decoded one will,
     * which saves the copy. Returns null otherwise.
     */
    private static @Nullable Object findView(Class<?> declared, Object container) {
        if (IMMUTABLE_CLASSES.contains(container.getClass())) {
            return container;
        } else if (container instanceof SortedSet<?> set) {
            return declared == SortedSet.class && set.comparator() == null ? readOnlyViewOf(set) : null;
        } else if (container instanceof SortedMap<?, ?> map) {
            if (map.comparator() != null) {
                return null;
            }
            return declared == SortedMap.class ? readOnlyViewOf(map) : Collections.unmodifiableMap(map);
        }
        return container instanceof List || HASH_CLASSES.contains(container.getClass())
                ? readOnlyViewOf(container)
                : null;
    }

    private static Object readOnlyViewOf(Object container) {
        if (container instanceof List<?> list) {
            return Collections.unmodifiableList(list);
        } else if (container instanceof SortedSet<?> set) {
            return Collections.unmodifiableSortedSet(set);
        } else if (container instanceof Set<?> set) {
            return Collections.unmodifiableSet(set);
        } else if (container instanceof SortedMap<?, ?> map) {
            return Collections.unmodifiableSortedMap(map);
        }
        return Collections.unmodifiableMap((Map<?, ?>) container);
    }

    private static boolean isLongKey(Object key) {
        if (key instanceof String || key instanceof URI || key instanceof Locale) {
            return key.toString().length() > SAFE_KEY_CHARS;
        }
        return KotlinValueClass.isValueClass(key.getClass())
                && isLongKey(KotlinValueClass.of(key.getClass()).unwrap(key));
    }

    private static DataLossException duplicateIn(Class<?> declared) {
        String method = declared == SortedSet.class || declared == SortedMap.class ? "compareTo" : "equals";
        return new DataLossException("a " + declared.getSimpleName() + " in it has entries that " + method
                + " does not distinguish, and comparators and identities are not stored; change " + method
                + ", or use a List");
    }

    private static final class RecordCopier implements Copier {
        private final Class<?> type;
        private final List<Component> components;
        private final List<Copier> copiers = new ArrayList<>();
        /** Null for a Kotlin class. */
        private final @Nullable Constructor<?> constructor;

        RecordCopier(JavaType declared, Map<JavaType, Copier> records) {
            this.type = declared.getRawClass();
            this.components = Component.listOf(type);
            this.constructor = type.isRecord() ? canonicalConstructorOf(type) : null;
            records.put(declared, this); // The type may contain itself.
            components.forEach(component -> copiers.add(copierOf(component.resolveType(declared), records)));
        }

        private static Constructor<?> canonicalConstructorOf(Class<?> type) {
            try {
                Constructor<?> canonical = type.getDeclaredConstructor(Arrays.stream(type.getRecordComponents())
                        .map(RecordComponent::getType)
                        .toArray(Class<?>[]::new));
                canonical.setAccessible(true);
                return canonical;
            } catch (NoSuchMethodException impossible) {
                throw new LinkageError(type.getName() + " has no canonical constructor", impossible);
            }
        }

        @Override
        public Object copy(Object value, Pass pass) throws DataLossException, ReflectiveOperationException {
            return copy(value, pass, false);
        }

        private Object copy(Object value, Pass pass, boolean isSecondRun)
                throws DataLossException, ReflectiveOperationException {
            int mutablePartsBefore = pass.mutableParts;
            @Nullable Object[] arguments = new Object[components.size()];
            for (int index = 0; index < arguments.length; index++) {
                arguments[index] =
                        pass.copy(copiers.get(index), components.get(index).readValue(value));
                // The decoder passes an empty optional in place of null.
                pass.needsDecoding |= arguments[index] == null
                        && OptionalModule.isOptional(
                                components.get(index).field().getType());
            }
            boolean areArgumentsReadOnly = pass.mutableParts == mutablePartsBefore;
            Object copy = constructor == null
                    ? KotlinClass.of(type).create(arguments, new BitSet())
                    : constructor.newInstance(arguments);
            boolean isReordered = false;
            for (int index = 0; index < arguments.length; index++) {
                Component component = components.get(index);
                Object before = areArgumentsReadOnly ? arguments[index] : component.readValue(value);
                Object after = component.readValue(copy);
                if (component.isMutable()
                        || (after != arguments[index]
                                && !(copiers.get(index) instanceof ScalarCopier)
                                && mayBeMutable(after))) {
                    pass.mutableParts++;
                }
                if (!ContentEquality.ORDERED.test(before, after)) {
                    if (!ContentEquality.UNORDERED.test(before, after)) {
                        throw new DataLossException(WireNames.displayName(type) + " changes its component "
                                + component.name()
                                + " each time it is constructed; move that to a factory method");
                    }
                    if (isSecondRun && !HAS_WARNED_OF_ORDER.get(type).getAndSet(true)) {
                        LOG.warn(
                                MutedThreads.NEVER_MUTED,
                                "The constructor of [{}] reorders its component [{}] each time it runs, so a stored value"
                                        + " is read back in another order. If the order matters, sort by a total order or"
                                        + " move that code to a factory method.",
                                WireNames.displayName(type),
                                component.name());
                    }
                    isReordered = true;
                }
            }
            // Sorting a list that was modified in place needs no warning, if the new order then stays.
            return isReordered && !isSecondRun ? copy(copy, pass, true) : copy;
        }

        private static boolean mayBeMutable(@Nullable Object part) {
            return part != null && !IMMUTABLE_CLASSES.contains(part.getClass());
        }
    }
}
