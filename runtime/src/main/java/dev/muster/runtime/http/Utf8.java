package dev.muster.runtime.http;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * UTF-8 in requests and responses. Decoding is strict: {@link java.net.URLDecoder} replaces every malformed byte with
 * U+FFFD, which would map different ids to the same entity.
 */
public final class Utf8 {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private Utf8() {}

    /**
     * Decodes bytes.
     *
     * @param part names the part of the request in the error message
     * @throws IllegalArgumentException if the bytes are not UTF-8
     */
    public static String decode(ByteBuffer bytes, String part) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("the " + part + " is not UTF-8", e);
        }
    }

    /**
     * Decodes percent escapes and leaves all other characters, including {@code +}, unchanged.
     *
     * @param part names the part of the request in the error message
     * @throws IllegalArgumentException if an escape is incomplete or the escaped bytes are not UTF-8
     */
    public static String unescape(String raw, String part) {
        if (raw.indexOf('%') < 0) {
            return raw;
        }
        StringBuilder text = new StringBuilder(raw.length());
        ByteBuffer escaped = ByteBuffer.allocate(raw.length() / 3);
        int index = 0;
        while (index < raw.length()) {
            if (raw.charAt(index) != '%') {
                text.append(raw.charAt(index++));
                continue;
            }
            escaped.clear();
            for (; index < raw.length() && raw.charAt(index) == '%'; index += 3) {
                escaped.put(parseEscapedByte(raw, index, part));
            }
            text.append(decode(escaped.flip(), part));
        }
        return text.toString();
    }

    /** Returns the bytes as ASCII text, with a percent escape for each byte above 127. */
    public static String escapeNonAscii(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (byte next : bytes) {
            if (next >= 0) {
                text.append((char) next);
            } else {
                text.append('%').append(HEX.toHexDigits(next));
            }
        }
        return text.toString();
    }

    private static byte parseEscapedByte(String raw, int percentIndex, String part) {
        if (percentIndex + 2 >= raw.length()
                || !HexFormat.isHexDigit(raw.charAt(percentIndex + 1))
                || !HexFormat.isHexDigit(raw.charAt(percentIndex + 2))) {
            throw new IllegalArgumentException(
                    "the " + part + " has a % that is not followed by two hex digits; write a percent sign as %25");
        }
        return (byte) HexFormat.fromHexDigits(raw, percentIndex + 1, percentIndex + 3);
    }
}
