package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.wire.Unicode;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes values so that their bytes, compared as unsigned numbers, have the order of the values. No encoding is a prefix
 * of another one of the same type, so a key is simply the concatenation of its fields and the entity's id.
 *
 * <p>The first byte is 0 for an absent value and 1 otherwise. A text is its UTF-8 bytes, each plus one, and a final 0.
 * Only its first {@link #MAX_TEXT_BYTES} are kept; a longer one continues with a 1 and a hash, so it is still unique.
 * This is a storage format: a change needs a new {@link ViewDefinition#FORMAT}.
 */
final class KeyEncoding {
    static final int MAX_TEXT_BYTES = 256;

    private static final int HASH_BYTES = 16;
    private static final byte ABSENT = 0;
    private static final byte PRESENT = 1;

    private static final Map<Class<?>, Function<Object, byte[]>> ENCODERS = Map.ofEntries(
            encoder(String.class, KeyEncoding::encodeText),
            encoder(Character.class, value -> encodeLongs(value)),
            encoder(Boolean.class, value -> new byte[] {(byte) (value ? 1 : 0)}),
            encoder(Byte.class, value -> encodeLongs(value)),
            encoder(Short.class, value -> encodeLongs(value)),
            encoder(Integer.class, value -> encodeLongs(value)),
            encoder(Long.class, value -> encodeLongs(value)),
            encoder(Float.class, value -> encodeDouble(value)),
            encoder(Double.class, value -> encodeDouble(value)),
            encoder(BigInteger.class, value -> encodeDecimal(new BigDecimal(value))),
            encoder(BigDecimal.class, KeyEncoding::encodeDecimal),
            encoder(
                    UUID.class,
                    value -> encodeLongs(
                            value.getMostSignificantBits() ^ Long.MIN_VALUE,
                            value.getLeastSignificantBits() ^ Long.MIN_VALUE)),
            encoder(Instant.class, KeyEncoding::encodeInstant),
            encoder(OffsetDateTime.class, value -> encodeInstant(value.toInstant())),
            encoder(ZonedDateTime.class, value -> encodeInstant(value.toInstant())),
            encoder(LocalDateTime.class, value -> encodeInstant(value.toInstant(ZoneOffset.UTC))),
            encoder(LocalDate.class, value -> encodeLongs(value.toEpochDay())),
            encoder(LocalTime.class, value -> encodeLongs(value.toNanoOfDay())),
            encoder(Duration.class, value -> encodeSecondsAndNanos(value.getSeconds(), value.getNano())));

    private KeyEncoding() {}

    private static <T> Map.Entry<Class<?>, Function<Object, byte[]>> encoder(
            Class<T> type, Function<T, byte[]> encoder) {
        return Map.entry(type, value -> encoder.apply(type.cast(value)));
    }

    static boolean supports(Class<?> type) {
        return type.isEnum() || ENCODERS.containsKey(type);
    }

    @SuppressWarnings("EnumOrdinal") // The constants are part of the view's fingerprint.
    static byte[] encode(@Nullable Object value) {
        if (value == null) {
            return new byte[] {ABSENT};
        }
        Function<Object, byte[]> encoder = ENCODERS.get(value.getClass());
        return concat(
                presentPrefix(), encoder == null ? encodeLongs(((Enum<?>) value).ordinal()) : encoder.apply(value));
    }

    /** Returns the prefix of all values that are not absent. */
    static byte[] presentPrefix() {
        return new byte[] {PRESENT};
    }

    /** Returns the prefix of all texts that start with a text of up to {@link #MAX_TEXT_BYTES}. */
    static byte[] textPrefix(String prefix) {
        byte[] encoded = encode(prefix);
        return Arrays.copyOf(encoded, encoded.length - 1);
    }

    /** Returns whether a value has its exact place in the order. A longer text or number has only its beginning there. */
    static boolean isExactBound(byte[] encoded) {
        return encoded.length <= MAX_TEXT_BYTES + 2;
    }

    /** Returns the lowest key above all keys with a prefix, which starts with an encoded value or is empty. */
    static byte[] endOf(byte[] prefix) {
        int last = prefix.length - 1;
        while (last >= 0 && prefix[last] == (byte) 0xff) {
            last--;
        }
        if (last < 0) {
            return new byte[] {PRESENT + 1};
        }
        byte[] end = Arrays.copyOf(prefix, last + 1);
        end[last]++;
        return end;
    }

    static byte[] concat(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    static byte[] sha256(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("every JDK has SHA-256", impossible);
        }
    }

    private static byte[] encodeText(String text) {
        byte[] utf8 = Unicode.requireWellFormed("an indexed text", text).getBytes(UTF_8);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < Math.min(utf8.length, MAX_TEXT_BYTES); i++) {
            out.write(utf8[i] + 1); // UTF-8 has no byte 0xff.
        }
        if (utf8.length <= MAX_TEXT_BYTES) {
            out.write(0);
        } else {
            out.write(1);
            out.write(sha256(utf8), 0, HASH_BYTES);
        }
        return out.toByteArray();
    }

    private static byte[] encodeLongs(long... values) {
        ByteBuffer out = ByteBuffer.wrap(new byte[values.length * Long.BYTES]);
        for (long value : values) {
            out.putLong(value ^ Long.MIN_VALUE);
        }
        return toArray(out);
    }

    @SuppressWarnings("ByteBufferBackingArray") // Every buffer here wraps a whole array.
    private static byte[] toArray(ByteBuffer buffer) {
        return buffer.array();
    }

    private static byte[] encodeInstant(Instant time) {
        return encodeSecondsAndNanos(time.getEpochSecond(), time.getNano());
    }

    private static byte[] encodeSecondsAndNanos(long seconds, int nanos) {
        return toArray(ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(seconds ^ Long.MIN_VALUE)
                .putInt(nanos));
    }

    /** Both zeros are equal, and NaN is above infinity. */
    private static byte[] encodeDouble(double value) {
        long bits = Double.doubleToLongBits(value == 0 ? 0 : value);
        return encodeLongs(bits < 0 ? bits ^ Long.MAX_VALUE : bits);
    }

    /** Writes the sign, the exponent and the significant digits. A negative number has the last two inverted. */
    private static byte[] encodeDecimal(BigDecimal value) {
        byte[] sign = {(byte) (value.signum() + 1)};
        if (value.signum() == 0) {
            return sign;
        }
        String digits = value.unscaledValue().abs().toString();
        int length = digits.length();
        while (digits.charAt(length - 1) == '0') {
            length--;
        }
        byte[] magnitude =
                concat(encodeLongs((long) digits.length() - value.scale()), encodeText(digits.substring(0, length)));
        for (int i = 0; value.signum() < 0 && i < magnitude.length; i++) {
            magnitude[i] = (byte) ~magnitude[i];
        }
        return concat(sign, magnitude);
    }
}
