package dev.muster.membership.legacy;

import java.nio.ByteBuffer;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The fingerprint of a request, in the field that its stored reply did not use: in Base64 as the text of a success, and
 * after the code in the value of a rejection. It is two hashes, or a zero byte, those hashes and a hash of the caller.
 *
 * @param caller negative for a principal, positive for a sending entity, and 0 if neither was stored
 * @param codeBytes the length of the rejection's code that precedes the fingerprint in the value
 */
public record EmbeddedFingerprint(
        int bodyVersion, long bodyContent, int valueVersion, long valueContent, long caller, int codeBytes) {
    private static final int HASH_BYTES = 2 * (Integer.BYTES + Long.BYTES);
    private static final int BYTES_WITH_CALLER = 1 + HASH_BYTES + Long.BYTES;
    private static final byte CODED = 3;
    private static final byte CODED_AND_APPLIED = 4;

    /** Returns the fingerprint in the text of a success, or null if it has none. */
    public static @Nullable EmbeddedFingerprint inText(String text) {
        try {
            return parse(Base64.getDecoder().decode(text), 0);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }

    /** Returns the fingerprint in the value of a failure, or null if it has none. */
    public static @Nullable EmbeddedFingerprint inValue(byte[] value) {
        if (value.length <= HASH_BYTES || (value[0] != CODED && value[0] != CODED_AND_APPLIED)) {
            return parse(value, 0);
        }
        // A code of exactly a fingerprint's size has one byte of padding.
        int codeBytes = 2 + Byte.toUnsignedInt(value[1]);
        return parse(value, codeBytes == HASH_BYTES ? codeBytes + 1 : codeBytes);
    }

    private static @Nullable EmbeddedFingerprint parse(byte[] bytes, int offset) {
        boolean hasCaller = bytes.length - offset == BYTES_WITH_CALLER && bytes[offset] == 0;
        if (bytes.length - offset != HASH_BYTES && !hasCaller) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes).position(hasCaller ? offset + 1 : offset);
        return new EmbeddedFingerprint(
                in.getInt(), in.getLong(), in.getInt(), in.getLong(), hasCaller ? in.getLong() : 0, offset);
    }
}
