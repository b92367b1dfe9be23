package dev.muster.crdt;

import dev.muster.crdt.element.DerivedElements;
import dev.muster.membership.wire.Unicode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * How a value of a set or register becomes bytes and back. Equal values must give equal bytes, on every node and in every
 * release that shares the key.
 *
 * @param encode value to bytes, at most 64 KiB; must not keep the array
 * @param decode bytes to value; may throw when they were written by another element type
 * @param <T> type of the value
 */
public record Element<T>(Function<T, byte[]> encode, Function<byte[], T> decode) {
    private static final Element<String> STRINGS =
            new Element<>(Element::encodeUtf8, b -> new String(b, StandardCharsets.UTF_8));
    private static final Element<Long> LONGS = new Element<>(
            n -> ByteBuffer.allocate(Long.BYTES).putLong(n).array(),
            b -> ByteBuffer.wrap(b).getLong());
    private static final Element<byte[]> BYTES = new Element<>(byte[]::clone, byte[]::clone);

    /**
     * Records, Kotlin data classes, enums and sealed interfaces of them, made of anything that the state of an entity may contain.
     *
     * <pre>{@code
     * record Seat(String row, int number) {}
     *
     * node.sets().get("taken", Element.of(Seat.class)).add(new Seat("F", 12));
     * }</pre>
     *
     * <p>The bytes do not depend on the name of the class, on the order of its components, or on the iteration order of its sets and maps. A later
     * release may add a component: a value in which it is null, 0 or false remains the same element. The result is cached for each class.
     *
     * @throws IllegalArgumentException if the class contains a type that cannot be encoded
     * @throws IllegalStateException if {@code muster-runtime}, which has the encoding, is not on the class path
     */
    public static <T> Element<T> of(Class<T> type) {
        return DerivedElements.forClass(type);
    }

    /** Strings, as UTF-8. */
    public static Element<String> strings() {
        return STRINGS;
    }

    /** Long integers, as eight bytes. */
    public static Element<Long> longs() {
        return LONGS;
    }

    /** Raw bytes. Arrays of a set compare by identity in Java, so ask {@link SetHandle#contains} instead of the values. */
    public static Element<byte[]> bytes() {
        return BYTES;
    }

    /** Values that have a text form, such as enums and identifiers. */
    public static <T> Element<T> text(Function<T, String> format, Function<String, T> parse) {
        return new Element<>(
                value -> encodeUtf8(format.apply(value)),
                bytes -> parse.apply(new String(bytes, StandardCharsets.UTF_8)));
    }

    private static byte[] encodeUtf8(String text) {
        return Unicode.requireWellFormed("replicated text", text).getBytes(StandardCharsets.UTF_8);
    }
}
