package dev.muster.crdt;

import dev.muster.crdt.element.DerivedElements;
import dev.muster.membership.wire.Unicode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * A codec for the elements of a replicated set or the values of a register. Equal values must encode to equal bytes on
 * every node and in every release that uses the key.
 *
 * @param encode converts a value to at most 64 KiB; it must not retain the returned array
 * @param decode converts bytes to a value; it may throw if the bytes were written by a different codec
 * @param <T> the type of the values
 */
public record Element<T>(Function<T, byte[]> encode, Function<byte[], T> decode) {
    private static final Element<String> STRINGS =
            new Element<>(Element::encodeUtf8, b -> new String(b, StandardCharsets.UTF_8));
    private static final Element<Long> LONGS = new Element<>(
            n -> ByteBuffer.allocate(Long.BYTES).putLong(n).array(),
            b -> ByteBuffer.wrap(b).getLong());
    private static final Element<byte[]> BYTES = new Element<>(byte[]::clone, byte[]::clone);

    /**
     * Returns a codec derived from a record, Kotlin data class, enum, or sealed interface of such types. The class may
     * contain any type that an entity's state may contain.
     *
     * <pre>{@code
     * record Seat(String row, int number) {}
     * node.sets().get("taken", Element.of(Seat.class)).add(new Seat("F", 12));
     * }</pre>
     *
     * <p>The bytes do not depend on the name of the class, the order of its components, or the iteration order of its
     * sets and maps. A later release may add a component: a value in which it is null, 0 or false remains the same
     * element. The result is cached for each class.
     *
     * @throws IllegalArgumentException if the class contains a type that cannot be encoded
     * @throws IllegalStateException if {@code muster-runtime}, which implements the encoding, is not on the class path
     */
    public static <T> Element<T> of(Class<T> type) {
        return DerivedElements.forClass(type);
    }

    /** Returns a codec that encodes strings as UTF-8. */
    public static Element<String> strings() {
        return STRINGS;
    }

    /** Returns a codec that encodes longs as eight big-endian bytes. */
    public static Element<Long> longs() {
        return LONGS;
    }

    /**
     * Returns a codec for raw bytes. Java compares arrays by identity, so test membership with
     * {@link SetHandle#contains} rather than on the set of values.
     */
    public static Element<byte[]> bytes() {
        return BYTES;
    }

    /**
     * Returns a codec for values that have a string representation, such as enums and identifiers.
     *
     * @param format converts a value to a string; equal values must produce equal strings
     * @param parse the inverse of {@code format}
     */
    public static <T> Element<T> text(Function<T, String> format, Function<String, T> parse) {
        return new Element<>(new TextEncoder<>(format), new TextDecoder<>(parse));
    }

    /** Unlike lambdas, these functions keep elements and their handles equal. */
    private record TextEncoder<T>(Function<T, String> format) implements Function<T, byte[]> {
        @Override
        public byte[] apply(T value) {
            return encodeUtf8(format.apply(value));
        }
    }

    private record TextDecoder<T>(Function<String, T> parse) implements Function<byte[], T> {
        @Override
        public T apply(byte[] bytes) {
            return parse.apply(new String(bytes, StandardCharsets.UTF_8));
        }
    }

    private static byte[] encodeUtf8(String text) {
        return Unicode.requireWellFormed("replicated text", text).getBytes(StandardCharsets.UTF_8);
    }
}
