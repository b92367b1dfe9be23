package dev.muster.sharding.foundation.request;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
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
 * @param caller the result of {@link #callerOf}, or {@link #UNKNOWN_CALLER}
 */
public record RequestFingerprint(Hash body, Hash value, long caller) {
    static final int BYTES = 2 * (Integer.BYTES + Long.BYTES);

    /** The caller of a request from inside the cluster, or from a release that does not record callers. */
    public static final long UNKNOWN_CALLER = 0;

    private static final long ANONYMOUS_CALLER = 1;
    private static final int BYTES_WITH_PRINCIPAL = 1 + BYTES + Long.BYTES;

    public RequestFingerprint(Hash body, Hash value) {
        this(body, value, UNKNOWN_CALLER);
    }

    /** Hashes a principal, which is null for an anonymous caller. The sign bit separates it from the constants. */
    public static long callerOf(@Nullable String principal) {
        return principal == null
                ? ANONYMOUS_CALLER
                : Hash.of("", principal.getBytes(StandardCharsets.UTF_8)).content() | Long.MIN_VALUE;
    }

    public RequestFingerprint withCaller(long newCaller) {
        return new RequestFingerprint(body, value, newCaller);
    }

    /** Returns whether the first request belongs to a principal, and this one is known to have another caller. */
    boolean hasOtherCallerThan(RequestFingerprint first) {
        return first.hasPrincipal() && caller != UNKNOWN_CALLER && caller != first.caller;
    }

    private boolean hasPrincipal() {
        return caller < 0;
    }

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

    /** Adds the principal, if there is one. The leading zero cannot be mistaken for the start of a rejection's code. */
    public byte[] toStoredBytes() {
        return hasPrincipal()
                ? ByteBuffer.allocate(BYTES_WITH_PRINCIPAL)
                        .put((byte) 0)
                        .put(toBytes())
                        .putLong(caller)
                        .array()
                : toBytes();
    }

    /** Returns the hashes of the content, in the form that every release reads. */
    public byte[] toBytes() {
        return ByteBuffer.allocate(BYTES)
                .putInt(body.version())
                .putLong(body.content())
                .putInt(value.version())
                .putLong(value.content())
                .array();
    }

    /** Reverses both encodings. Returns null for any other length, which leaves room for another format. */
    public static @Nullable RequestFingerprint fromBytes(byte[] bytes) {
        boolean hasPrincipal = bytes.length == BYTES_WITH_PRINCIPAL && bytes[0] == 0;
        if (bytes.length != BYTES && !hasPrincipal) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(bytes).position(hasPrincipal ? 1 : 0);
        return new RequestFingerprint(
                new Hash(in.getInt(), in.getLong()),
                new Hash(in.getInt(), in.getLong()),
                hasPrincipal ? in.getLong() : UNKNOWN_CALLER);
    }
}
