package dev.muster.runtime.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * One value in the Distinguished Encoding Rules (ITU-T X.690), with just enough operations to unwrap private keys. The
 * JDK has no public API for this. Malformed input throws {@link IllegalArgumentException}. Immutable.
 */
final class Der {
    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int SEQUENCE = 0x30;

    private final int tag;
    private final byte[] content;

    private Der(int tag, byte[] content) {
        this.tag = tag;
        this.content = content;
    }

    /** Parses bytes that hold exactly one value. */
    static Der parse(byte[] bytes) {
        List<Der> values = parseAll(bytes);
        requireWellFormed(values.size() == 1);
        return values.get(0);
    }

    /** Encodes a value whose content is the concatenation of {@code parts}. */
    static byte[] encode(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < 0x80) {
            out.write(length);
        } else {
            int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
            out.write(0x80 | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                out.write(length >>> (8 * i));
            }
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    int tag() {
        return tag;
    }

    byte[] content() {
        return content.clone();
    }

    /** Returns the content in lowercase hex, which is how object identifiers are compared. */
    String hex() {
        return HexFormat.of().formatHex(content);
    }

    BigInteger integer() {
        requireWellFormed(tag == INTEGER && content.length > 0);
        return new BigInteger(content);
    }

    List<Der> children() {
        return parseAll(content);
    }

    Der child(int index) {
        List<Der> children = children();
        requireWellFormed(index < children.size());
        return children.get(index);
    }

    private static List<Der> parseAll(byte[] bytes) {
        List<Der> values = new ArrayList<>();
        int offset = 0;
        while (offset < bytes.length) {
            requireWellFormed(bytes.length - offset >= 2);
            int tag = bytes[offset++] & 0xFF;
            int length = bytes[offset++] & 0xFF;
            if (length >= 0x80) {
                int lengthBytes = length - 0x80;
                requireWellFormed(lengthBytes >= 1 && lengthBytes <= 3 && lengthBytes <= bytes.length - offset);
                length = 0;
                for (int i = 0; i < lengthBytes; i++) {
                    length = (length << 8) | (bytes[offset++] & 0xFF);
                }
            }
            requireWellFormed(length <= bytes.length - offset);
            values.add(new Der(tag, Arrays.copyOfRange(bytes, offset, offset + length)));
            offset += length;
        }
        return values;
    }

    private static void requireWellFormed(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new IllegalArgumentException("malformed DER");
        }
    }
}
