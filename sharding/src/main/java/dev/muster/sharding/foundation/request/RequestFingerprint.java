package dev.muster.sharding.foundation.request;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the content of a request, so that an entity can detect an idempotency key that is reused for other
 * content.
 *
 * <p>It has two hashes, because neither the body nor the decoded request alone identifies a retry. One body can decode
 * to different requests: a default may depend on the time, and a release may change a default or add an upcast. And
 * different bodies can decode to one request: a set has no order, and a constructor may normalize its arguments.
 *
 * @param body the hash of the request as the caller sent it
 * @param value the hash of the request as the handler receives it
 */
public record RequestFingerprint(Hash body, Hash value) {
    static final int BYTES = 2 * (Integer.BYTES + Long.BYTES);

    /**
     * The hash of one form of a request.
     *
     * @param version a hash of the versioned wire name; the contents of different versions cannot be compared
     */
    public record Hash(int version, long content) {
        /** Hashes one form of a request. Hashes are stored, so this must never change. */
        public static Hash of(String versionedName, byte[] content) {
            try {
                byte[] digest = MessageDigest.getInstance("SHA-256").digest(content);
                return new Hash(
                        versionedName.hashCode(), ByteBuffer.wrap(digest).getLong());
            } catch (NoSuchAlgorithmException impossible) {
                throw new AssertionError("Every Java platform has SHA-256", impossible);
            }
        }
    }

    /**
     * Returns whether the two requests are known to differ. In doubt they count as equal, because a caller whose retry
     * is refused might send it again with a new key.
     */
    public boolean conflictsWith(RequestFingerprint other) {
        boolean isComparable = body.version() == other.body.version() || value.version() == other.value.version();
        return isComparable && !body.equals(other.body) && !value.equals(other.value);
    }

    public byte[] toBytes() {
        return ByteBuffer.allocate(BYTES)
                .putInt(body.version())
                .putLong(body.content())
                .putInt(value.version())
                .putLong(value.content())
                .array();
    }

    /** Reverses {@link #toBytes}. Returns null for any other length, which leaves room for another format. */
    public static @Nullable RequestFingerprint fromBytes(byte[] bytes) {
        if (bytes.length != BYTES) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new RequestFingerprint(new Hash(in.getInt(), in.getLong()), new Hash(in.getInt(), in.getLong()));
    }
}
