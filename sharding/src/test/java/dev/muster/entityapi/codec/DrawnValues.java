package dev.muster.entityapi.codec;

import static dev.muster.entityapi.codec.DrawnBean.pick;

import com.fasterxml.jackson.databind.JavaType;
import java.lang.reflect.Field;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.Nullable;

/**
 * The application's code for a {@link DrawnState}. What it does depends only on a seed and on what the state shows.
 *
 * <p>It keeps the contracts of the JDK, for which the name of a field tells what kind of collections it has. Those of a
 * {@code hashed} field have no order and are shown sorted. Those of a {@code frozen} field are unmodifiable, and may be
 * views of others.
 */
@SuppressWarnings({"unchecked", "JavaUtilDate", "JdkObsolete", "ReferenceEquality"}) // It handles any drawn class.
public final class DrawnValues {
    private final SplittableRandom random;
    private final boolean changesInPlace;

    /** The values that a new one may share. */
    private final Map<Slot, List<Object>> known = new HashMap<>();

    private record Slot(JavaType type, boolean isHashed, boolean isFrozen) {
        static Slot of(Class<?> root) {
            return new Slot(WireCodec.typeFactory().constructType(root), false, false);
        }

        static Slot of(Field field) {
            return new Slot(
                    WireCodec.typeFactory().constructType(field.getGenericType()),
                    field.getName().startsWith("hashed"),
                    field.getName().startsWith("frozen"));
        }

        Slot content() {
            return new Slot(type.getContentType(), isHashed, isFrozen);
        }

        JavaType keyType() {
            return type.isMapLikeType() ? type.getKeyType() : type.getContentType();
        }
    }

    private static final class LatestTwo<V> extends LinkedHashMap<Object, V> {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Object, V> eldest) {
            return size() > 2;
        }
    }

    private DrawnValues(long seed, boolean changesInPlace) {
        this.random = new SplittableRandom(seed);
        this.changesInPlace = changesInPlace;
    }

    public static <S> S create(Class<S> type, long seed) {
        return type.cast(new DrawnValues(seed, false).createNew(Slot.of(type)));
    }

    /** Changes one place of a state, and returns that state or a new one. */
    public static <S> S change(S state, long seed, boolean changesInPlace) {
        DrawnValues values = new DrawnValues(seed, changesInPlace);
        Slot root = Slot.of(state.getClass());
        describe(state, root, values.known);
        return (S) values.changePart(state);
    }

    public static String render(Object state) {
        return describe(state, Slot.of(state.getClass()), new HashMap<>());
    }

    private static String describe(@Nullable Object value, Slot slot, Map<Slot, List<Object>> found) {
        if (value == null) {
            return "null";
        }
        found.computeIfAbsent(slot, first -> new ArrayList<>()).add(value);
        List<String> parts = new ArrayList<>();
        if (value instanceof Optional<?> optional) {
            parts.add(describe(optional.orElse(null), slot.content(), found));
        } else if (value instanceof Collection<?> elements) {
            Map<Slot, List<Object>> shareable = slot.type().hasRawClass(Set.class) ? new HashMap<>() : found;
            elements.forEach(element -> parts.add(describe(element, slot.content(), shareable)));
            if (slot.isHashed() && !slot.type().isTypeOrSubTypeOf(List.class)) {
                Collections.sort(parts);
            }
        } else if (value instanceof Map<?, ?> map) {
            entriesOf(map, slot)
                    .forEach(entry ->
                            parts.add(entry.getKey() + "=" + describe(entry.getValue(), slot.content(), found)));
        } else if (value instanceof Object[] array) {
            return Arrays.toString(array);
        } else if (value instanceof Date date) {
            return date.getClass().getSimpleName() + date.getTime();
        } else if (Component.isRecordLike(value.getClass())) {
            fieldsOf(value.getClass())
                    .forEach(field -> parts.add(describe(FieldComparison.read(field, value), Slot.of(field), found)));
        } else {
            return value.toString();
        }
        return parts.toString();
    }

    private static List<Map.Entry<?, ?>> entriesOf(Map<?, ?> map, Slot slot) {
        List<Map.Entry<?, ?>> entries = new ArrayList<>(map.entrySet());
        if (slot.isHashed()) {
            entries.sort(Comparator.comparing(entry -> entry.getKey().toString()));
        }
        return entries;
    }

    private static List<Field> fieldsOf(Class<?> type) {
        List<Field> fields = FieldComparison.instanceFieldsOf(type);
        fields.forEach(field -> field.setAccessible(true));
        return fields;
    }

    private @Nullable Object createAny(Slot slot) {
        boolean isView = slot.isFrozen() && slot.type().hasRawClass(List.class) && random.nextBoolean();
        List<Object> shared = known.getOrDefault(isView ? new Slot(slot.type(), false, false) : slot, List.of());
        int choice = random.nextInt(10);
        if (choice == 0 && !slot.type().isTypeOrSubTypeOf(Enum.class)) {
            return null;
        } else if (choice < 3 && !shared.isEmpty() && (isView || !changesInPlace || !holdsFrozen(slot))) {
            Object other = pick(shared, random);
            return isView ? Collections.unmodifiableList((List<?>) other) : other;
        }
        Object value = createNew(slot);
        known.computeIfAbsent(slot, first -> new ArrayList<>()).add(value);
        return value;
    }

    /** A restart makes these modifiable, and a state that is changed in place must not share a modifiable collection. */
    private static boolean holdsFrozen(Slot slot) {
        return slot.isFrozen()
                || SchemaDescriber.contains(
                        slot.type(),
                        part -> Component.isRecordLike(part.getRawClass())
                                && fieldsOf(part.getRawClass()).stream()
                                        .anyMatch(field -> Slot.of(field).isFrozen()),
                        new HashSet<>());
    }

    private Object createNew(Slot slot) {
        Class<?> raw = slot.type().getRawClass();
        if (raw == Date.class) {
            return random.nextInt(8) == 0 ? new Timestamp(random.nextInt(9)) : new Date(random.nextInt(9));
        } else if (raw == Optional.class) {
            return Optional.ofNullable(createAny(slot.content()));
        } else if (raw == String[].class) {
            return new String[] {"a", "b"};
        } else if (slot.type().isContainerType()) {
            Object container = createEmpty(slot);
            for (int count = random.nextInt(3); count > 0; count--) {
                add(container, slot);
            }
            return slot.isFrozen() ? freeze(container, raw) : wrap(container, raw);
        } else if (Component.isRecordLike(raw)) {
            return construct(
                    raw,
                    fieldsOf(raw).stream()
                            .map(field -> createAny(Slot.of(field)))
                            .toArray());
        }
        return createKey(slot.type());
    }

    private Object createKey(JavaType type) {
        int number = random.nextInt(6);
        return type.hasRawClass(Long.class)
                ? Long.valueOf(number * 1000L)
                : type.hasRawClass(String.class)
                        ? List.of("a", "A", "b", "B", "c", "d").get(number)
                        : DayOfWeek.of(number + 1);
    }

    /** One in four collections has a class that a restart could hardly keep. */
    private Object createEmpty(Slot slot) {
        Class<?> key = slot.keyType().getRawClass();
        List<Object> candidates = new ArrayList<>(List.of(new ArrayList<>(), new LinkedList<>(), new ArrayDeque<>()));
        candidates.addAll(List.of(new LinkedHashSet<>(), new TreeSet<>(), new LinkedHashMap<>(), new TreeMap<>()));
        if (key == DayOfWeek.class) {
            candidates.addAll(List.of(EnumSet.noneOf(DayOfWeek.class), new EnumMap<>(DayOfWeek.class)));
        }
        if (slot.isHashed()) {
            candidates.addAll(List.of(new HashSet<>(), new HashMap<>(), new HashSet<>(), new HashMap<>()));
        }
        if (random.nextInt(4) == 0) {
            Comparator<?> order = key == String.class && random.nextBoolean()
                    ? String.CASE_INSENSITIVE_ORDER
                    : Collections.reverseOrder();
            candidates.addAll(List.of(new TreeSet<>(order), new TreeMap<>(order), new PriorityQueue<>()));
            candidates.addAll(List.of(new CopyOnWriteArrayList<>(), new CopyOnWriteArraySet<>()));
            if (!slot.isHashed()) {
                candidates.addAll(List.of(new LatestTwo<>(), new LinkedHashMap<>(4, 1, true)));
                candidates.add(Collections.newSetFromMap(new LatestTwo<>()));
            }
            if (slot.type().getContentType().hasRawClass(Long.class)) { // It rejects a null value.
                candidates.add(new ConcurrentSkipListMap<>());
            }
        }
        candidates.removeIf(candidate -> !slot.type().getRawClass().isInstance(candidate)
                || (candidate instanceof SortedSet<?> && !Comparable.class.isAssignableFrom(key)));
        return pick(candidates, random);
    }

    private Object wrap(Object container, Class<?> declared) {
        if (random.nextInt(6) > 0) {
            return container;
        } else if (declared == Set.class) {
            return Collections.synchronizedSet((Set<?>) container);
        } else if (declared == Collection.class) {
            return Collections.synchronizedCollection((Collection<?>) container);
        }
        return declared == Map.class ? Collections.synchronizedMap((Map<?, ?>) container) : container;
    }

    private Object freeze(Object container, Class<?> declared) {
        if (declared == List.class) {
            return random.nextBoolean()
                    ? ((List<?>) container).stream().toList()
                    : Collections.unmodifiableList((List<?>) container);
        } else if (declared == Set.class) {
            return Collections.unmodifiableSet((Set<?>) container);
        }
        return declared == Map.class ? Collections.unmodifiableMap((Map<?, ?>) container) : container;
    }

    private Object createElement(Slot slot) {
        Object element = createEmpty(slot);
        add(element, slot);
        return element;
    }

    private void add(Object container, Slot slot) {
        JavaType content = slot.type().getContentType();
        boolean isKey = content.isEnumType() || SchemaDescriber.isScalar(content.getRawClass());
        // The element of a set must not change, so it is never shared.
        Object value = isKey
                ? createKey(content)
                : container instanceof Set<?> ? createElement(slot.content()) : createAny(slot.content());
        if (container instanceof Map<?, ?> map) {
            ((Map<Object, @Nullable Object>) map).put(createKey(slot.keyType()), value);
        } else {
            ((Collection<@Nullable Object>) container).add(value);
        }
    }

    private @Nullable Object change(@Nullable Object value, Slot slot) {
        if (value == null || random.nextInt(4) == 0) {
            return createAny(slot);
        } else if (Component.isRecordLike(value.getClass())) {
            return changePart(value);
        } else if (value instanceof Optional<?> optional) {
            return Optional.ofNullable(change(optional.orElse(null), slot.content()));
        } else if (!changesInPlace || slot.isFrozen()) {
            return createAny(slot);
        } else if (value instanceof Date date) {
            date.setTime(random.nextInt(9));
        } else if (value instanceof Object[] array) {
            array[0] = createKey(slot.type().getContentType());
        } else if (slot.type().isContainerType()) {
            changeContainer(value, slot);
        } else {
            return createAny(slot);
        }
        return value;
    }

    private void changeContainer(Object container, Slot slot) {
        int choice = random.nextInt(5);
        if (choice > 1) {
            add(container, slot);
        } else if (container instanceof Map<?, ?> map && !map.isEmpty()) {
            Object key = pick(entriesOf(map, slot), random).getKey();
            Object old = map.get(key);
            if (choice == 0) {
                map.remove(key);
            } else if (!slot.type().getContentType().hasRawClass(Long.class)) {
                ((Map<Object, @Nullable Object>) map).put(key, change(old, slot.content()));
            }
        } else if (container instanceof List<?> list && slot.type().hasRawClass(List.class) && !list.isEmpty()) {
            int index = random.nextInt(list.size());
            ((List<@Nullable Object>) list).set(index, change(list.get(index), slot.content()));
        } else if (container instanceof Collection<?> elements && !slot.type().hasRawClass(List.class)) {
            elements.remove(createKey(slot.keyType()));
        }
    }

    private Object changePart(Object part) {
        List<Field> fields = fieldsOf(part.getClass());
        @Nullable
        Object[] values =
                fields.stream().map(field -> FieldComparison.read(field, part)).toArray();
        int index = random.nextInt(values.length);
        values[index] = change(values[index], Slot.of(fields.get(index)));
        return changesInPlace && !(part instanceof Record) ? assign(part, values) : construct(part.getClass(), values);
    }

    private static Object construct(Class<?> type, @Nullable Object[] values) {
        try {
            return type.isRecord()
                    ? type.getConstructors()[0].newInstance(values)
                    : assign(type.getConstructor().newInstance(), values);
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("Failed to create " + type, impossible);
        }
    }

    private static Object assign(Object bean, @Nullable Object[] values) {
        try {
            List<Field> fields = fieldsOf(bean.getClass());
            for (int index = 0; index < values.length; index++) {
                fields.get(index).set(bean, values[index]);
            }
            return bean;
        } catch (IllegalAccessException impossible) {
            throw new LinkageError("Failed to fill " + bean.getClass(), impossible);
        }
    }
}
