package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.RequestContext;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the content and the caller of a request, so that an entity can detect a reused idempotency key. Immutable.
 *
 * <p>A call to the HTTP API has two hashes of its content, because neither the body nor the decoded request alone
 * identifies a retry. One body can decode to different requests: a default may depend on the time, and a release may
 * change a default or add an upcast. And different bodies can decode to one request: a set has no order, and a
 * constructor may normalize its arguments.
 *
 * <p>The caller is a hash of the request's context, and one of its principal if it has any. A request without a body has the
 * context in the body's place, and one with a body has it {@linkplain #separateContext separately}.
 *
 * <p>A request from an entity also has a hash of that entity. It lets the entity resume the request after it has lost the
 * context. Replies that 439c92586 has stored lack the sender, so a request that is known to come from no entity has a mark.
 */
public final class RequestFingerprint {
    /** The principal of a request from Java code, and the context of one whose reply 439c92586 has stored. */
    public static final long UNKNOWN = 0;

    private static final long ANONYMOUS = 1;
    private static final long EMPTY_CONTEXT = 1;

    /** The context of what an entity does by itself, such as resuming a request in {@code onActivate}. */
    private static final long OWN_WORK = 2;

    /** The sender of a request from any other code. It is even, unlike the hash of an entity. */
    private static final long NO_ENTITY = 2;

    private static final int NO_BODY_VERSION = 0x8000_0001;

    private final Hash body;
    private final Hash value;
    private final long principal;
    private final long context;
    private final long sender;

    /**
     * The hash of one form of a request.
     *
     * @param version a hash of the versioned wire name; the contents of different versions cannot be compared
     */
    public record Hash(int version, long content) {
        /** Hashes one form of a request. Hashes are stored, so this must never change. */
        public static Hash of(String versionedName, byte[] content) {
            return new Hash(versionedName.hashCode(), digest(content));
        }

        public static Hash of(EncodedValue canonical) {
            return of(canonical.name(), canonical.cbor().bytes());
        }
    }

    /**
     * Creates a fingerprint with an unknown caller.
     *
     * @param body the hash of the request as the caller sent it
     * @param value the hash of the request as the handler receives it
     */
    public RequestFingerprint(Hash body, Hash value) {
        this(body, value, UNKNOWN, body.version() == NO_BODY_VERSION ? body.content() : UNKNOWN, UNKNOWN);
    }

    private RequestFingerprint(Hash body, Hash value, long principal, long context, long sender) {
        this.body = body;
        this.value = value;
        this.principal = principal;
        this.context = context;
        this.sender = sender;
    }

    /**
     * Returns the fingerprint of a request from Java code, which has no body. The start of a process has its value in the
     * body's place too, as in the fingerprints that are stored.
     *
     * @param isOwnWork whether an entity sends the request by itself, and not for the sender of another
     */
    public static RequestFingerprint of(
            TypeProtocol protocol, Object request, RequestContext context, boolean isOwnWork) {
        Hash value = Hash.of(protocol.encodeRequestCanonically(request));
        long caller = isOwnWork && context.isEmpty() ? OWN_WORK : hashContext(context);
        return protocol.startsProcess(request)
                ? new RequestFingerprint(value, value).withSeparateContext(caller)
                : new RequestFingerprint(new Hash(NO_BODY_VERSION, caller), value);
    }

    /** Hashes a principal, which is null for an anonymous caller. The sign bit separates it from the constants. */
    public static long hashPrincipal(@Nullable String principal) {
        return principal == null ? ANONYMOUS : digest(principal.getBytes(StandardCharsets.UTF_8)) | Long.MIN_VALUE;
    }

    /** Hashes the name of a sending entity. The result is positive, which separates it from a principal. */
    public static long hashSender(String type, String id) {
        return digest((type + '|' + id).getBytes(StandardCharsets.UTF_8)) >>> 1 | 1;
    }

    /** Hashes the entries of a context that identify the caller. They contain no line breaks, and their keys no "=". */
    public static long hashContext(RequestContext context) {
        RequestContext identifying = context.withoutIncidental();
        if (identifying.isEmpty()) {
            return EMPTY_CONTEXT;
        }
        StringBuilder text = new StringBuilder();
        identifying
                .asMap()
                .forEach((key, entry) ->
                        text.append(key).append('=').append(entry).append('\n'));
        return digest(text.toString().getBytes(StandardCharsets.UTF_8)) | Long.MIN_VALUE;
    }

    /** Returns the first 64 bits of the SHA-256 digest. */
    public static long digest(byte[] content) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(content))
                    .getLong();
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("Every Java platform has SHA-256", impossible);
        }
    }

    /** Returns the result of {@link #hashPrincipal}, or {@link #UNKNOWN}. */
    public long principal() {
        return principal;
    }

    public RequestFingerprint withPrincipal(long hash) {
        return new RequestFingerprint(body, value, hash, context, sender);
    }

    public RequestFingerprint withSender(long hash) {
        return new RequestFingerprint(body, value, principal, context, Math.max(UNKNOWN, hash));
    }

    /** Marks a request that comes from no entity, if its stored form could otherwise be taken for one of 439c92586. */
    RequestFingerprint withoutSendingEntity() {
        return withSender(mayHaveLostSender() && context != EMPTY_CONTEXT ? NO_ENTITY : UNKNOWN);
    }

    boolean isFromEntity() {
        return sender != UNKNOWN && sender != NO_ENTITY;
    }

    /** Returns whether this is what 439c92586 has stored of an entity's request. */
    private boolean mayHaveLostSender() {
        return sender == UNKNOWN && !hasPrincipal() && !hasBody();
    }

    public boolean hasBody() {
        return body.version() != NO_BODY_VERSION;
    }

    /** Returns the hash of the context if the request has a body, and otherwise {@link #UNKNOWN}. */
    public long separateContext() {
        return hasBody() ? context : UNKNOWN;
    }

    public RequestFingerprint withSeparateContext(long hash) {
        return hasBody() ? new RequestFingerprint(body, value, principal, hash, sender) : this;
    }

    /**
     * Returns whether the two requests are known to have different callers. The application's own code has no principal,
     * and can repeat any request with the same context. A web request can repeat one from another interface, where only
     * one of the two has a principal, if their context identifies the caller. An entity that resumes its work has lost
     * the context, so that work matches the entity's own requests in any context, and those whose sender was not stored.
     */
    boolean hasOtherCallerThan(RequestFingerprint first) {
        if (context == UNKNOWN || first.context == UNKNOWN) {
            return hasOtherPrincipalThan(first);
        } else if (isFromEntity()
                && (sender == first.sender || first.mayHaveLostSender())
                && (context == OWN_WORK || first.context == OWN_WORK)) {
            return false;
        } else if (sentContext() != first.sentContext()) {
            return true;
        } else if (hasPrincipal() == first.hasPrincipal()) {
            return hasPrincipal() && principal != first.principal;
        } else if (principal == UNKNOWN) {
            return false;
        }
        RequestFingerprint withoutPrincipal = hasPrincipal() ? first : this;
        boolean isAnonymousCall = withoutPrincipal.hasBody() && !withoutPrincipal.body.equals(withoutPrincipal.value);
        return isAnonymousCall || context == EMPTY_CONTEXT;
    }

    private long sentContext() {
        return context == OWN_WORK ? EMPTY_CONTEXT : context;
    }

    /** Returns whether the first request belongs to a principal, and this one is known not to. */
    boolean hasOtherPrincipalThan(RequestFingerprint first) {
        return first.hasPrincipal() && principal != UNKNOWN && principal != first.principal;
    }

    private boolean hasPrincipal() {
        return principal < 0;
    }

    /**
     * Returns whether the contents of the two requests are known to differ. In doubt they count as equal, because the
     * caller of a refused retry never gets its reply.
     */
    public boolean conflictsWith(RequestFingerprint other) {
        boolean areBodiesComparable = hasBody() && body.version() == other.body.version();
        return (areBodiesComparable || value.version() == other.value.version())
                && !(areBodiesComparable && body.equals(other.body))
                && !value.equals(other.value);
    }

    /** Returns whether this is the fingerprint of a request as it was before a release gave it more components. */
    public boolean isOfEarlierForm(TypeProtocol protocol, Object request) {
        return protocol.anyEarlierFormMatches(request, form -> Hash.of(form).equals(value));
    }

    void write(FrameWriter out) {
        out.writeFixed64((long) body.version() << Integer.SIZE | Integer.toUnsignedLong(value.version()))
                .writeFixed64(body.content())
                .writeFixed64(value.content())
                .writeZigzag(principal)
                .writeZigzag(separateContext())
                .writeVarint(sender);
    }

    static RequestFingerprint read(FrameReader in) {
        long versions = in.readFixed64();
        Hash body = new Hash((int) (versions >> Integer.SIZE), in.readFixed64());
        Hash value = new Hash((int) versions, in.readFixed64());
        long principal = in.readZigzag();
        long separateContext = in.readZigzag();
        long context = body.version() == NO_BODY_VERSION ? body.content() : separateContext;
        return new RequestFingerprint(body, value, principal, context, in.readVarintAtMost(Long.MAX_VALUE));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RequestFingerprint that
                && body.equals(that.body)
                && value.equals(that.value)
                && principal == that.principal
                && context == that.context
                && sender == that.sender;
    }

    @Override
    public int hashCode() {
        return Objects.hash(body, value, principal, context, sender);
    }

    @Override
    public String toString() {
        return "RequestFingerprint[" + body + ", " + value + ", principal=" + principal + ", context=" + context
                + ", sender=" + sender + "]";
    }
}
