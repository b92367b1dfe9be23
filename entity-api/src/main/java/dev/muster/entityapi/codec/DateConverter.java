package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.UnserializableMessage;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.Date;

/**
 * Encodes a {@link Date}, or one of its subclasses in {@code java.sql}, as an {@link Instant}. A value is decoded as its
 * declared class, or as a {@link Timestamp} if a {@code Date} could not hold its nanoseconds. {@link LocalSqlValues}
 * adds an offset to the text of the two classes that mean a local value.
 */
@SuppressWarnings("JavaUtilDate") // Existing classes use it.
record DateConverter(Class<?> type) implements Converter {
    static boolean appliesTo(Class<?> type) {
        return Date.class.isAssignableFrom(type) && type.getName().startsWith("java.");
    }

    @Override
    public JavaType supportedType(JavaType declared) {
        return WireCodec.typeFactory().constructType(Instant.class);
    }

    @Override
    public Object toSupported(Object value) {
        return value instanceof Timestamp exact ? exact.toInstant() : Instant.ofEpochMilli(((Date) value).getTime());
    }

    /** Omits the offset of a local value, because the bytes that identify a value must never change. */
    @Override
    public Object toCanonical(Object value) {
        return toSupported(value).toString();
    }

    @Override
    public Object fromSupported(Object supported) {
        Instant instant = (Instant) supported;
        long millis;
        try {
            millis = instant.toEpochMilli();
        } catch (ArithmeticException overflow) {
            throw new UnserializableMessage("an instant is outside the range of Date", overflow);
        }
        if (type == java.sql.Date.class) {
            return new java.sql.Date(millis);
        } else if (type == Time.class) {
            return new Time(millis);
        } else if (type == Timestamp.class || !instant.equals(Instant.ofEpochMilli(millis))) {
            return Timestamp.from(instant);
        }
        return new Date(millis);
    }
}
