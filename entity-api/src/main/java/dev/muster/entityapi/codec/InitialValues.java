package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.classfile.ConstantPool;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.BitSet;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the defaults of a bean or a Kotlin class that depend on the clock or on chance, by creating two instances at
 * different times. A constructor gets the same sample arguments for both.
 */
@SuppressWarnings({"JavaUtilDate", "ReferenceEquality"}) // Existing classes use dates, and a constant is one object.
public final class InitialValues {
    private static final int MAX_SAMPLE_DEPTH = 5;

    /** A parameter gets the first of these that its type can read. */
    private static final List<Object> STORED_SAMPLES = List.of(
            1,
            true,
            List.of(),
            Map.of(),
            new UUID(1, 1).toString(),
            "2000-01-01T00:00:00Z",
            "2000-01-01T00:00",
            "2000-01-01",
            "2000-01",
            "00:00",
            "PT1S",
            "P1D",
            "Z",
            "EUR");

    private InitialValues() {}

    /** Returns false also if the class rejects the samples. May take a second. */
    public static boolean isChanging(Class<?> type, String wireName) {
        RecordLikeClass owner = RecordLikeClass.of(type);
        int index = owner.components().stream().map(WireNames::nameOf).toList().indexOf(wireName);
        if (index < 0 || !owner.hasDefault(index)) {
            return false;
        }
        try {
            Component component = owner.components().get(index);
            @Nullable
            Object[] arguments = sampleArguments(WireCodec.typeFactory().constructType(type), 0);
            Object first = unwrap(component.readValue(create(type, arguments)));
            boolean isDate = first instanceof TemporalAccessor || first instanceof Date;
            boolean mayCountSeconds =
                    isDate || (first instanceof Number number && number.longValue() > Integer.MAX_VALUE / 2);
            LockSupport.parkNanos(Duration.ofMillis(mayCountSeconds ? 1002 : 2).toNanos());
            Object second = unwrap(component.readValue(create(type, arguments)));
            return !BeanValues.hasSameContent(first, second)
                    || (isDate
                            && todays().anyMatch(today -> String.valueOf(first).startsWith(today.toString())))
                    // A constant text or date is the same object each time.
                    || ((first != second || first instanceof Number)
                            && showsToday(first)
                            && (isDate || readsClock(type)))
                    || (first != second && first instanceof TemporalAccessor && readsClock(type));
        } catch (ReflectiveOperationException | IllegalArgumentException | IllegalStateException needsOtherValues) {
            return false;
        }
    }

    private static @Nullable Object unwrap(@Nullable Object value) {
        return value instanceof Optional<?> optional ? optional.orElse(null) : value;
    }

    private static Stream<LocalDate> todays() {
        return Stream.of(ZoneId.systemDefault(), ZoneOffset.UTC).map(LocalDate::now);
    }

    /** Covers the values that change too seldom to be seen changing. */
    private static boolean showsToday(@Nullable Object value) {
        return todays().anyMatch(today -> value instanceof Number number
                ? number.longValue() == today.getYear() || number.longValue() == today.toEpochDay()
                : String.valueOf(value).contains(String.valueOf(today.getYear())));
    }

    private static boolean readsClock(Class<?> type) {
        try {
            boolean reads = ConstantPool.of(type).stream()
                    .flatMap(pool -> pool.members().stream())
                    .anyMatch(member -> member.name().matches("now|currentTimeMillis")
                            || member.owner().matches("java.time.Clock|java.util.(Calendar|Date)"));
            return reads || (type.getSuperclass().getClassLoader() != null && readsClock(type.getSuperclass()));
        } catch (IOException unreadable) {
            return false;
        }
    }

    private static Object create(Class<?> type, @Nullable Object[] arguments) throws ReflectiveOperationException {
        if (type.isRecord()) {
            return RecordDeserializer.findCanonicalConstructor(type).newInstance(arguments);
        }
        BitSet omitted = new BitSet();
        for (int index = 0; index < arguments.length; index++) {
            omitted.set(index, RecordLikeClass.of(type).hasDefault(index));
        }
        return RecordLikeClass.of(type).create(arguments, omitted);
    }

    private static @Nullable Object[] sampleArguments(JavaType type, int depth) {
        return Component.listOf(type.getRawClass()).stream()
                .map(component -> sampleOf(component.resolveType(type), depth + 1))
                .toArray();
    }

    private static @Nullable Object sampleOf(JavaType type, int depth) {
        Class<?> raw = WireNames.leafSubtypes(type.getRawClass()).get(0);
        if (raw.isEnum()) {
            return Stream.of(raw.getEnumConstants()).findFirst().orElse(null);
        } else if (Component.isRecordLike(raw)) {
            try {
                JavaType leaf = WireCodec.typeFactory().constructSpecializedType(type, raw);
                return depth > MAX_SAMPLE_DEPTH ? null : create(raw, sampleArguments(leaf, depth));
            } catch (ReflectiveOperationException needsOtherValues) {
                return null;
            }
        }
        TypeCodec codec = TypeCodec.of(type, "a sample");
        for (Object sample : STORED_SAMPLES) {
            try {
                return codec.decode(WireCodec.encodeTree(WireCodec.MAPPER.valueToTree(sample)));
            } catch (UnserializableMessage ignored) {
                // It is a sample of another type.
            }
        }
        return null;
    }
}
