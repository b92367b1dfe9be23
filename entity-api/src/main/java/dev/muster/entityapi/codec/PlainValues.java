package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import dev.muster.entityapi.classfile.RecordCode;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the values of one type that are certainly read back whole, without decoding them. Such a value consists of
 * {@linkplain RecordCode plain records}, the JDK's usual collections and scalars of their declared classes, and is far
 * from the limits of the parser. Any other value may be fine too, but needs the {@link ReadBackComparison}. Thread safe.
 */
final class PlainValues {
    static final int MAX_DEPTH = WireCodec.MAX_NESTING_DEPTH / 2;
    static final int MAX_KEY_CHARS = 1000;
    static final int MAX_DIGITS = 100;

    private static final long MAX_EPOCH_SECOND =
            Instant.parse("9999-01-01T00:00:00Z").getEpochSecond();

    /** The encoder itself refuses a string that is not valid Unicode. */
    private static final Set<Class<?>> KEY_CLASSES =
            Set.of(String.class, Integer.class, Long.class, UUID.class, LocalDate.class, Currency.class);

    private static final Set<Class<?>> OTHER_SCALARS = Set.of(
            Boolean.class,
            Byte.class,
            Short.class,
            Float.class,
            Double.class,
            LocalDateTime.class,
            LocalTime.class,
            byte[].class);

    /** Jackson loses the element type of some other lists, such as a view that is an inner class. */
    private static final Set<Class<?>> LIST_CLASSES = Stream.of(
                    ArrayList.class,
                    UnmodifiableCollections.UnmodifiableArrayList.class,
                    List.of().getClass(),
                    List.of(0).getClass(),
                    Arrays.asList().getClass(),
                    Collections.emptyList().getClass(),
                    Collections.singletonList(0).getClass(),
                    Collections.unmodifiableList(new ArrayList<>()).getClass())
            .collect(Collectors.toUnmodifiableSet());

    /** These tell their keys apart by {@code equals}, as the decoded ones do. */
    private static final Set<Class<?>> HASHED_CLASSES = Stream.of(
                    HashSet.class,
                    LinkedHashSet.class,
                    HashMap.class,
                    LinkedHashMap.class,
                    EnumMap.class,
                    UnmodifiableCollections.UnmodifiableHashSet.class,
                    UnmodifiableCollections.UnmodifiableHashMap.class,
                    Set.of().getClass(),
                    Set.of(0).getClass(),
                    Map.of().getClass(),
                    Map.of(0, 0).getClass())
            .collect(Collectors.toUnmodifiableSet());

    private static final Check NEVER = (value, depth) -> false;

    /** Those of records and sealed types, which can contain themselves. After construction, only {@link #ofLeaf} adds any. */
    private final Map<JavaType, Check> checks = new HashMap<>();

    private final Check root;

    @FunctionalInterface
    private interface Check {
        boolean isPlain(Object value, int depth);

        @SuppressWarnings("ReferenceEquality") // The decoder of another type may replace a null.
        default boolean isNullOrPlain(@Nullable Object value, int depth) {
            return value == null ? this != NEVER : depth < MAX_DEPTH && isPlain(value, depth + 1);
        }
    }

    private record FieldCheck(Field field, Check check) {}

    PlainValues(JavaType type) {
        // Jackson is certain to keep the type arguments only of the outermost record.
        this.root = type.isRecordType() ? ofRecord(type) : of(type);
    }

    boolean contains(@Nullable Object value) {
        return value != null && root.isPlain(value, 0);
    }

    private Check of(JavaType type) {
        Class<?> raw = type.getRawClass();
        if (Converters.find(type) != null) {
            return NEVER;
        } else if (isKey(raw) || OTHER_SCALARS.contains(raw)) {
            return (value, depth) -> raw.isInstance(value);
        } else if (raw == Instant.class) {
            return (value, depth) -> value instanceof Instant time
                    && time.getEpochSecond() >= 0
                    && time.getEpochSecond() < MAX_EPOCH_SECOND;
        } else if (raw == BigDecimal.class) {
            return (value, depth) -> value instanceof BigDecimal number
                    && value.getClass() == raw
                    && number.precision() + Math.abs((long) number.scale()) < MAX_DIGITS;
        } else if (raw == Optional.class && !WireCodec.isOptional(type.containedTypeOrUnknown(0))) {
            Check content = of(type.containedTypeOrUnknown(0));
            return (value, depth) ->
                    value instanceof Optional<?> optional && content.isNullOrPlain(optional.orElse(null), depth);
        } else if (raw == List.class || raw == Collection.class) {
            Check element = of(type.getContentType());
            return (value, depth) -> value instanceof List<?> list
                    && LIST_CLASSES.contains(value.getClass())
                    && Converters.find(value.getClass()) == null
                    && areAllPlain(list, element, depth);
        } else if (raw == Set.class && isKey(type.getContentType().getRawClass())) {
            Class<?> key = type.getContentType().getRawClass();
            return (value, depth) -> value instanceof Set<?> set && isHashed(set) && areKeys(set, key);
        } else if (raw == Map.class && isKey(type.getKeyType().getRawClass())) {
            Class<?> key = type.getKeyType().getRawClass();
            Check content = of(type.getContentType());
            return (value, depth) -> value instanceof Map<?, ?> map
                    && isHashed(map)
                    && areKeys(map.keySet(), key)
                    && areAllPlain(map.values(), content, depth);
        } else if (raw.getTypeParameters().length > 0) {
            return NEVER;
        }
        return WireNames.isSealedHierarchy(raw)
                ? checks.computeIfAbsent(type, absent -> ofSealed(raw))
                : ofRecord(type);
    }

    /** A member is inspected on first use, because there may be hundreds, and some may need an optional library. */
    private Check ofSealed(Class<?> type) {
        List<Class<?>> leaves = WireNames.leafSubtypes(type);
        if (leaves.stream().map(WireNames::nameOf).distinct().count() < leaves.size()) {
            return NEVER;
        }
        Map<Class<?>, Check> used = new ConcurrentHashMap<>();
        Function<Class<?>, Check> inspect = this::ofLeaf;
        return (value, depth) -> value instanceof Record
                && leaves.contains(value.getClass())
                && used.computeIfAbsent(value.getClass(), inspect).isPlain(value, depth);
    }

    private synchronized Check ofLeaf(Class<?> leaf) {
        try {
            return of(WireCodec.typeFactory().constructType(leaf));
        } catch (RuntimeException | Error failure) {
            checks.clear(); // Some are incomplete.
            throw failure;
        }
    }

    private Check ofRecord(JavaType type) {
        Class<?> raw = type.getRawClass();
        Check known = checks.get(type);
        if (known != null) {
            return known;
        } else if (!isPlainRecord(type) || !hasAccessibleFields(raw)) {
            return NEVER;
        }
        List<FieldCheck> fields = new ArrayList<>();
        Check check = (value, depth) -> value.getClass() == raw && hasPlainFields(value, fields, depth);
        checks.put(type, check);
        for (Component component : Component.listOf(raw)) {
            if (!component.type().isPrimitive() || component.type() == char.class) {
                fields.add(new FieldCheck(fieldOf(component), of(component.resolveType(type))));
            }
        }
        return check;
    }

    /** Returns whether a type is a record that is written and read without running any of the application's code. */
    static boolean isPlainRecord(JavaType type) {
        return RecordCode.isPlain(type.getRawClass()) && isWrittenByComponents(type);
    }

    /** Jackson has formats of its own for the records that implement certain interfaces. */
    private static boolean isWrittenByComponents(JavaType type) {
        Map<String, Object> accessors = new HashMap<>();
        try {
            if (!(Mappers.of(type).wire().getSerializerProviderInstance().findValueSerializer(type)
                    instanceof BeanSerializer serializer)) {
                return false;
            }
            serializer
                    .properties()
                    .forEachRemaining(property -> accessors.put(
                            property.getName(), property.getMember().getMember()));
        } catch (JsonMappingException | LinkageError unwritable) {
            return false;
        }
        List<Component> components = Component.listOf(type.getRawClass());
        return !type.isTypeOrSubTypeOf(Iterable.class)
                && !type.isTypeOrSubTypeOf(Map.Entry.class)
                && accessors.size() == components.size()
                && components.stream()
                        .allMatch(component -> component.reader().equals(accessors.get(WireNames.nameOf(component))));
    }

    /** A module may export a record's package without opening it. Only the accessors can then be used. */
    private static boolean hasAccessibleFields(Class<?> record) {
        return record.getModule().isOpen(record.getPackageName(), PlainValues.class.getModule());
    }

    private static Field fieldOf(Component component) {
        try {
            Field field = component.owner().getDeclaredField(component.name());
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException impossible) {
            throw new LinkageError(component.ownerName() + " has no field " + component.name(), impossible);
        }
    }

    static boolean isKey(Class<?> type) {
        return KEY_CLASSES.contains(type) || (type.isEnum() && type.getInterfaces().length == 0);
    }

    private static boolean isHashed(Object collection) {
        return HASHED_CLASSES.contains(collection.getClass()) && Converters.find(collection.getClass()) == null;
    }

    private static boolean hasPlainFields(Object record, List<FieldCheck> fields, int depth) {
        for (int index = 0; index < fields.size(); index++) {
            FieldCheck field = fields.get(index);
            if (!field.check().isNullOrPlain(FieldComparison.read(field.field(), record), depth)) {
                return false;
            }
        }
        return true;
    }

    private static boolean areAllPlain(Collection<?> values, Check check, int depth) {
        for (Object value : values) {
            if (!check.isNullOrPlain(value, depth)) {
                return false;
            }
        }
        return true;
    }

    private static boolean areKeys(Set<?> keys, Class<?> type) {
        for (Object key : keys) {
            if (!type.isInstance(key) || (key instanceof String text && text.length() > MAX_KEY_CHARS)) {
                return false;
            }
        }
        return true;
    }
}
