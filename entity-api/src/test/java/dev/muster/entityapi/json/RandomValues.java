package dev.muster.entityapi.json;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Creates values by reflection, independently of the shapes under test, with a bias toward the limits of each type. */
final class RandomValues {
    private static final TypeFactory TYPES = TypeFactory.defaultInstance();
    private static final int MAX_DEPTH = 6;

    private final Random random;

    RandomValues(Random random) {
        this.random = random;
    }

    Object create(Class<?> type) throws ReflectiveOperationException {
        return create(TYPES.constructType(type), 0);
    }

    private Object create(JavaType type, int depth) throws ReflectiveOperationException {
        Class<?> raw = type.getRawClass();
        int size = depth > MAX_DEPTH ? 0 : random.nextInt(4);
        if (raw.isEnum()) {
            return pick(Arrays.asList(raw.getEnumConstants()));
        } else if (raw.isSealed() && raw.isInterface()) {
            Class<?> subtype = raw.getPermittedSubclasses()[
                    depth > MAX_DEPTH ? 0 : random.nextInt(raw.getPermittedSubclasses().length)];
            return create(TYPES.constructSpecializedType(type, subtype), depth);
        } else if (raw.isRecord()) {
            List<Object> arguments = new ArrayList<>();
            for (RecordComponent component : raw.getRecordComponents()) {
                boolean isNull =
                        component.getAnnotatedType().isAnnotationPresent(Nullable.class) && random.nextBoolean();
                arguments.add(
                        isNull
                                ? null
                                : create(
                                        TYPES.resolveMemberType(component.getGenericType(), type.getBindings()),
                                        depth + 1));
            }
            return raw.getDeclaredConstructors()[0].newInstance(arguments.toArray());
        } else if (raw == Optional.class) {
            return size == 0 ? Optional.empty() : Optional.of(create(type.containedType(0), depth + 1));
        } else if (raw.isArray()) {
            Object array = Array.newInstance(raw.getComponentType(), size);
            for (int index = 0; index < size; index++) {
                Array.set(array, index, create(type.getContentType(), depth + 1));
            }
            return array;
        } else if (type.isMapLikeType()) {
            Map<Object, Object> map = raw == SortedMap.class ? new TreeMap<>() : new LinkedHashMap<>();
            for (int index = 0; index < size; index++) {
                map.put(create(type.getKeyType(), depth), create(type.getContentType(), depth + 1));
            }
            return map;
        } else if (type.isCollectionLikeType()) {
            Collection<Object> elements = raw == SortedSet.class
                    ? new TreeSet<>()
                    : raw == Set.class ? new LinkedHashSet<>() : new ArrayList<>();
            for (int index = 0; index < size; index++) {
                elements.add(create(type.getContentType(), depth + 1));
            }
            return elements;
        }
        return createScalar(MethodType.methodType(raw).wrap().returnType().getSimpleName());
    }

    private Object createScalar(String type) {
        return switch (type) {
            case "Boolean" -> random.nextBoolean();
            case "Byte" -> (byte) nextLong();
            case "Short" -> (short) nextLong();
            case "Integer" -> (int) nextLong();
            case "Long" -> nextLong();
            case "Float" ->
                pick(List.of(
                        -0f, Float.MIN_VALUE, Float.MAX_VALUE, Float.intBitsToFloat(random.nextInt() & ~(1 << 23))));
            case "Double" -> nextDouble();
            case "Character" -> pick(List.of('\0', '"', ' ', (char) random.nextInt(0xD800)));
            case "String" -> nextString();
            case "BigInteger" -> nextBigInteger();
            case "BigDecimal" -> new BigDecimal(nextBigInteger(), pick(List.of(0, 2, -3, 1000, -1000)));
            case "UUID" -> new UUID(nextLong(), nextLong());
            case "OptionalInt" -> random.nextBoolean() ? OptionalInt.empty() : OptionalInt.of((int) nextLong());
            case "OptionalLong" -> random.nextBoolean() ? OptionalLong.empty() : OptionalLong.of(nextLong());
            case "OptionalDouble" -> random.nextBoolean() ? OptionalDouble.empty() : OptionalDouble.of(nextDouble());
            case "Instant" -> pick(List.of(Instant.MIN, Instant.MAX, Instant.ofEpochMilli(nextLong())));
            case "Duration" -> Duration.ofSeconds(nextLong(), random.nextInt(1_000_000_000));
            case "LocalDate" -> nextDateTime().toLocalDate();
            case "LocalDateTime" -> nextDateTime();
            case "LocalTime" -> nextDateTime().toLocalTime();
            case "OffsetDateTime" -> nextDateTime().atOffset(nextOffset());
            case "OffsetTime" -> nextDateTime().toLocalTime().atOffset(nextOffset());
            case "ZonedDateTime" ->
                LocalDateTime.of(2030, 10, 27, 2, 30)
                        .plusHours(random.nextInt(3))
                        .atZone(nextZone());
            case "Year" -> Year.from(nextDateTime());
            case "YearMonth" -> YearMonth.from(nextDateTime());
            case "MonthDay" -> MonthDay.from(nextDateTime());
            case "Period" -> Period.of((int) nextLong(), (int) nextLong(), (int) nextLong());
            case "ZoneId" -> nextZone();
            case "ZoneOffset" -> nextOffset();
            case "URI" ->
                URI.create(pick(List.of("", "mailto:a@example.com", "https://example.com/%20?q=" + "x".repeat(300))));
            case "Currency" -> Currency.getInstance(pick(List.of("EUR", "JPY")));
            case "Locale" -> Locale.forLanguageTag(pick(List.of("und", "en-US", "zh-Hant-TW", "de-u-co-phonebk")));
            default -> throw new AssertionError("unhandled " + type);
        };
    }

    private long nextLong() {
        return pick(List.of(
                0L,
                -1L,
                Long.MIN_VALUE,
                Long.MAX_VALUE,
                1L << 53,
                (1L << 53) - 1,
                1L << 31,
                -(1L << 32),
                random.nextLong(),
                random.nextLong() >> random.nextInt(64)));
    }

    private double nextDouble() {
        return pick(List.of(
                -0d,
                0.1,
                Double.MIN_VALUE,
                Double.MAX_VALUE,
                Double.longBitsToDouble(random.nextLong() & ~(1L << 52))));
    }

    private BigInteger nextBigInteger() {
        BigInteger magnitude = new BigInteger(pick(List.of(0, 8, 53, 64, 300)), random);
        return random.nextBoolean() ? magnitude : magnitude.negate();
    }

    private String nextString() {
        StringBuilder text = new StringBuilder();
        for (int count = random.nextInt(4); count > 0; count--) {
            text.append(pick(List.of("a", "\0", "\"", "\\", "\n", " ", "é", "😀", "@type", "null", "1")));
        }
        return text.toString();
    }

    private LocalDateTime nextDateTime() {
        return pick(List.of(
                LocalDateTime.MIN,
                LocalDateTime.MAX,
                LocalDateTime.of(2030, 1, 31, 9, 30),
                LocalDate.ofEpochDay(random.nextInt()).atTime(LocalTime.ofSecondOfDay(random.nextInt(86_400)))));
    }

    private ZoneOffset nextOffset() {
        return pick(List.of(ZoneOffset.UTC, ZoneOffset.MIN, ZoneOffset.ofTotalSeconds(random.nextInt(64_800))));
    }

    private ZoneId nextZone() {
        return pick(List.of(ZoneId.of("Europe/Paris"), ZoneId.of("UTC"), nextOffset()));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
