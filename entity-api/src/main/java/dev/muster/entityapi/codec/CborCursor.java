package dev.muster.entityapi.codec;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads the CBOR items (RFC 8949, section 3) that Muster's encoder usually writes. Each method throws {@link Unusual}
 * for any other input, whether or not that is valid CBOR. Not thread safe.
 */
final class CborCursor {
    static final int ARRAY = 4;
    static final int FALSE = 0xf4;
    static final int TRUE = 0xf5;
    static final int NULL = 0xf6;
    static final int FLOAT = 0xfa;
    static final int DOUBLE = 0xfb;
    static final int DECIMAL_TAG = 0xc4;
    static final int BEGIN_MAP = 0xbf;
    static final int END_MAP = 0xff;

    private static final int UNSIGNED = 0;
    private static final int NEGATIVE = 1;
    private static final int BYTES = 2;
    private static final int TEXT = 3;
    private static final int MAX_INLINE_ARGUMENT = 23;
    private static final int EIGHT_BYTE_ARGUMENT = 27;
    private static final char REPLACEMENT_CHARACTER = 0xfffd;

    private final byte[] bytes;
    private int position;

    /** Ends the reading of bytes that need Jackson's decoder. */
    static final class Unusual extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Unusual() {
            super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        }
    }

    CborCursor(byte[] bytes) {
        this.bytes = bytes;
    }

    static void require(boolean isUsual) {
        if (!isUsual) {
            throw new Unusual();
        }
    }

    boolean isAtEnd() {
        return position == bytes.length;
    }

    boolean trySkip(int expected) {
        boolean matches = position < bytes.length && bytes[position] == (byte) expected;
        position += matches ? 1 : 0;
        return matches;
    }

    boolean trySkip(byte[] expected) {
        boolean matches = expected.length <= bytes.length - position
                && Arrays.equals(bytes, position, position + expected.length, expected, 0, expected.length);
        position += matches ? expected.length : 0;
        return matches;
    }

    void skip(int expected) {
        require(trySkip(expected));
    }

    long readLong() {
        require(position < bytes.length);
        return Byte.toUnsignedInt(bytes[position]) >> 5 == NEGATIVE
                ? -1 - readArgument(NEGATIVE)
                : readArgument(UNSIGNED);
    }

    /** Reads the length of an item. Every element takes at least one byte, so the input bounds the result. */
    int readLength(int majorType) {
        long length = readArgument(majorType);
        require(length <= bytes.length - position);
        return (int) length;
    }

    /** Reads a text. One with a replacement character is unusual, because malformed UTF-8 would look the same. */
    String readText() {
        int length = readLength(TEXT);
        String text = new String(bytes, position, length, StandardCharsets.UTF_8);
        require(text.indexOf(REPLACEMENT_CHARACTER) < 0);
        position += length;
        return text;
    }

    int readBinaryLength() {
        return readLength(BYTES);
    }

    byte[] readBinary() {
        int length = readBinaryLength();
        position += length;
        return Arrays.copyOfRange(bytes, position - length, position);
    }

    long readBigEndian(int length) {
        require(length <= bytes.length - position);
        long value = 0;
        for (int index = 0; index < length; index++) {
            value = value << Byte.SIZE | Byte.toUnsignedInt(bytes[position++]);
        }
        return value;
    }

    private long readArgument(int majorType) {
        int initial = (int) readBigEndian(1);
        int argument = initial & 0x1f;
        require(initial >> 5 == majorType && argument <= EIGHT_BYTE_ARGUMENT);
        long value = argument <= MAX_INLINE_ARGUMENT ? argument : readBigEndian(1 << (argument - 24));
        require(value >= 0);
        return value;
    }
}
