package dev.muster.sharding.cluster.release;

import com.google.protobuf.Message;
import dev.muster.sharding.cluster.release.DrawnType.Field;
import dev.muster.sharding.cluster.release.DrawnType.Kind;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Converts between the objects of one release and values that can be compared across releases. */
record DrawnValue(ClassLoader loader, String prefix) {
    private static final Map<String, List<String>> SAMPLES = Map.of(
            "Integer", List.of("0", "0", "7", "-300"),
            "Long", List.of("0", "0", "7", "9007199254740993"),
            "Double", List.of("0", "7", "2.5", "Infinity"),
            "Boolean", List.of("false", "true"),
            "String", List.of("", "7", "tea"),
            "UUID", List.of("00000000-0000-0001-0000-000000000002"),
            "Instant", List.of("2026-12-31T12:00:00Z"),
            "LocalDate", List.of("2026-12-31"));

    /** A scalar or an enum constant. Equal numbers have the same text. */
    record Leaf(String text, boolean isPrimitive) {
        boolean isZero() {
            return text.equals("0") || text.equals("false");
        }
    }

    /**
     * The components of a record by their ids, or the elements of a container by their index or key.
     *
     * @param recordId 0 for a container
     * @param isOptional whether it is the content of an optional, or a nullable collection
     */
    record Parts(int recordId, Map<String, Object> byKey, boolean isOptional) {}

    static Object draw(DrawnType type, RandomGenerator random) {
        Map<String, Object> parts = new LinkedHashMap<>();
        switch (type.kind()) {
            case SCALAR -> {
                List<String> samples = SAMPLES.getOrDefault(type.boxed().name(), List.of("0", "7"));
                return new Leaf(samples.get(random.nextInt(samples.size())), type.isPrimitive());
            }
            case ENUM, MESSAGE_ENUM -> {
                return new Leaf(
                        type.fields().get(random.nextInt(type.fields().size())).name(), false);
            }
            case OPTIONAL -> {
                return draw(type.content(), random);
            }
            case SEALED -> {
                return draw(
                        type.fields().get(random.nextInt(type.fields().size())).type(), random);
            }
            case RECORD, MESSAGE ->
                type.fields()
                        .forEach(field -> parts.put(
                                "" + field.id(),
                                field.type().isPrimitive() || random.nextInt(4) > 0
                                        ? draw(field.type(), random)
                                        : null));
            default ->
                IntStream.range(0, type.kind() == Kind.BOX ? 1 : random.nextInt(3))
                        .forEach(index -> parts.put("" + index, draw(type.content(), random)));
        }
        return new Parts(type.id(), parts, false);
    }

    /** Returns whether a record overwrites several values of another and keeps none, so that it is evidently no edit. */
    static boolean replaces(Parts next, Parts previous) {
        return !overlaps(previous, next)
                && previous.byKey().values().stream()
                                .filter(DrawnValue::hasContent)
                                .count()
                        > 1;
    }

    private static boolean overlaps(Object first, Object second) {
        if (first instanceof Parts left && second instanceof Parts right) {
            return left.byKey().keySet().stream()
                    .filter(right.byKey()::containsKey)
                    .anyMatch(key -> left.recordId() == 0
                            || overlaps(left.byKey().get(key), right.byKey().get(key)));
        }
        return first != null && first.equals(second);
    }

    private static boolean hasContent(Object value) {
        return value instanceof Parts parts
                ? parts.byKey().values().stream().anyMatch(DrawnValue::hasContent)
                : value instanceof Leaf leaf && !leaf.isZero() && !leaf.text().isEmpty();
    }

    Object toObject(DrawnType type, Object value) {
        if (value == null) {
            return type.kind() == Kind.OPTIONAL
                    ? Optional.empty()
                    : type.isOptional() ? OptionalLong.empty() : type.isPrimitive() ? toScalar(type, "0") : null;
        }
        return switch (type.kind()) {
            case SCALAR -> toScalar(type, ((Leaf) value).text());
            case OPTIONAL -> Optional.of(toObject(type.content(), value));
            case ENUM ->
                Arrays.stream(classOf(type).getEnumConstants())
                        .filter(constant -> constant.toString().equals(((Leaf) value).text()))
                        .findAny()
                        .orElseThrow();
            case SEALED -> toObject(memberOf(type, member -> member.id() == ((Parts) value).recordId()), value);
            case RECORD -> construct(type, (Parts) value);
            case MESSAGE -> toMessage(type, (Parts) value);
            default -> toContainer(type, (Parts) value);
        };
    }

    static Object toScalar(DrawnType type, String text) {
        return switch (type.boxed().name()) {
            case "Integer" -> Integer.valueOf(text);
            case "Long" -> Long.valueOf(text);
            case "Double" -> Double.valueOf(text);
            case "Boolean" -> Boolean.valueOf(text);
            case "BigDecimal" -> new BigDecimal(text);
            case "BigInteger" -> new BigInteger(text);
            case "UUID" -> UUID.fromString(text);
            case "Instant" -> Instant.parse(text);
            case "LocalDate" -> LocalDate.parse(text);
            case "OptionalLong" -> OptionalLong.of(Long.parseLong(text));
            case "byte[]" -> new byte[Integer.parseInt(text) + 1];
            default -> text;
        };
    }

    private Object construct(DrawnType type, Parts parts) {
        try {
            return classOf(type)
                    .getConstructors()[0]
                    .newInstance(type.fields().stream()
                            .map(field -> toObject(field.type(), parts.byKey().get("" + field.id())))
                            .toArray());
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private Object toMessage(DrawnType type, Parts parts) {
        try {
            DrawnMessage empty =
                    (DrawnMessage) classOf(type).getMethod("getDefaultInstance").invoke(null);
            return empty.wrap(DrawnProtobuf.toMessage(type, empty.getDescriptorForType(), parts));
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static Object toKey(DrawnType map, String text) {
        return switch (map.name()) {
            case "Long" -> Long.valueOf(text);
            case "DrawnLineage.Key" -> new DrawnLineage.Key(text);
            default -> text;
        };
    }

    private Object toContainer(DrawnType type, Parts parts) {
        Map<Object, Object> byKey = new LinkedHashMap<>();
        parts.byKey().forEach((key, part) -> byKey.put(toKey(type, key), toObject(type.content(), part)));
        return switch (type.kind()) {
            case MAP -> byKey;
            case SET -> new LinkedHashSet<>(byKey.values());
            case BOX -> new DrawnLineage.Box<>(byKey.get("0"));
            case ARRAY -> byKey.values().toArray((Object[]) Array.newInstance(classOf(type.content()), 0));
            default -> new ArrayList<>(byKey.values());
        };
    }

    Object fromObject(DrawnType type, Object object) {
        if (object == null) {
            return null;
        }
        Map<String, Object> parts = new LinkedHashMap<>();
        switch (type.kind()) {
            case SCALAR, ENUM -> {
                return object.equals(OptionalLong.empty()) ? null : new Leaf(textOf(object), type.isPrimitive());
            }
            case OPTIONAL -> {
                return asOptional(fromObject(type.content(), ((Optional<?>) object).orElse(null)));
            }
            case MESSAGE -> {
                return DrawnProtobuf.fromMessage(type, (Message) object);
            }
            case SEALED -> {
                return fromObject(memberOf(type, member -> classOf(member).isInstance(object)), object);
            }
            case RECORD ->
                type.fields().forEach(field -> {
                    Object part = fromObject(field.type(), componentOf(object, parts.size()));
                    parts.put("" + field.id(), field.isNullableCollection() ? asOptional(part) : part);
                });
            case MAP ->
                ((Map<?, ?>) object).forEach((key, part) -> parts.put("" + key, fromObject(type.content(), part)));
            case BOX -> parts.put("0", fromObject(type.content(), componentOf(object, 0)));
            default ->
                (object instanceof Object[] array ? Arrays.asList(array) : (Collection<?>) object)
                        .forEach(part -> parts.put("" + parts.size(), fromObject(type.content(), part)));
        }
        return new Parts(type.id(), parts, false);
    }

    private static Object asOptional(Object content) {
        return content instanceof Parts plain ? new Parts(plain.recordId(), plain.byKey(), true) : content;
    }

    static String textOf(Object scalar) {
        if (scalar instanceof byte[] bytes) {
            return "" + (bytes.length - 1);
        }
        String text = scalar instanceof OptionalLong number ? "" + number.getAsLong() : scalar.toString();
        return text.matches("-?[\\d.]+(E\\d+)?")
                ? new BigDecimal(text).stripTrailingZeros().toPlainString()
                : text;
    }

    static Object componentOf(Object record, int index) {
        try {
            if (!record.getClass().isRecord()) {
                Method parts = record.getClass().getMethod("parts");
                parts.setAccessible(true);
                return ((List<?>) parts.invoke(record)).get(index);
            }
            Method accessor = record.getClass().getRecordComponents()[index].getAccessor();
            accessor.setAccessible(true);
            return accessor.invoke(record);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static DrawnType memberOf(DrawnType sealed, Predicate<DrawnType> condition) {
        return sealed.fields().stream()
                .map(Field::type)
                .filter(condition)
                .findAny()
                .orElseThrow();
    }

    private Class<?> classOf(DrawnType declared) {
        try {
            return loader.loadClass(prefix + declared.id() + "$" + declared.name());
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(missing);
        }
    }
}
