package dev.muster.entities.foundation.request;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.RequestContext;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The caller's key for a request that must be executed at most once, however often it is sent.
 *
 * <p>A <em>timed</em> key has the form {@code muster-once:MILLIS:RANDOM}. Muster's own clients make such keys, with the
 * time of the first attempt in the text. Every retry thus has that time, so an entity may forget the key early and still
 * refuse a late retry. It keeps any other key for the whole retention.
 *
 * @param text the key, of 1 to 200 characters
 * @param firstTriedMillis the time of the first attempt, by the caller's clock
 * @param fingerprint identifies the request's content and its caller; null if its reply was stored without one
 */
public record IdempotencyKey(
        String text, long firstTriedMillis, @Nullable RequestFingerprint fingerprint) implements DeliveryKey {
    public static final int MAX_LENGTH = 200;

    private static final String REJOIN_PREFIX = "$rejoin/";
    private static final String TIMED_PREFIX = "muster-once:";
    private static final Pattern TIMED = Pattern.compile(TIMED_PREFIX + "([0-9]{1,18}):.+");

    public IdempotencyKey {
        if (text.isEmpty() || text.length() > MAX_LENGTH) {
            throw new InvalidInputException(
                    "the key of a request must have 1 to " + MAX_LENGTH + " characters, had " + text.length());
        }
        Unicode.requireWellFormed("the key of a request", text);
    }

    /** Creates a key without a fingerprint. */
    public IdempotencyKey(String text, long firstTriedMillis) {
        this(text, firstTriedMillis, null);
    }

    /**
     * Returns the key for resending a request without a key that has already started a process. Such a copy may only
     * join that process. The time 0 leaves no tombstone.
     */
    static IdempotencyKey forRejoin(long uniqueNumber) {
        return new IdempotencyKey(REJOIN_PREFIX + Long.toHexString(uniqueNumber), 0);
    }

    public boolean isTimed() {
        return text.startsWith(TIMED_PREFIX) && TIMED.matcher(text).matches();
    }

    /** Returns the time of the first attempt. The text of a timed key takes precedence over what its caller has stated. */
    public long effectiveFirstTriedMillis() {
        Matcher timed = text.startsWith(TIMED_PREFIX) ? TIMED.matcher(text) : null;
        return timed != null && timed.matches() ? Long.parseLong(timed.group(1)) : firstTriedMillis;
    }

    public boolean isForRejoin() {
        return firstTriedMillis == 0 && text.startsWith(REJOIN_PREFIX);
    }

    public IdempotencyKey withFingerprint(@Nullable RequestFingerprint newFingerprint) {
        return new IdempotencyKey(text, firstTriedMillis, newFingerprint);
    }

    /**
     * Returns the key with which to send a request.
     *
     * @throws dev.muster.sharding.UnserializableMessage if the request cannot be encoded
     */
    public IdempotencyKey forRequest(
            TypeProtocol protocol,
            Object request,
            RequestContext context,
            long principal,
            long sender,
            boolean isOwnWork) {
        RequestFingerprint withContext = fingerprint == null
                ? RequestFingerprint.of(protocol, request, context, isOwnWork)
                : fingerprint.withSeparateContext(RequestFingerprint.hashContext(context));
        RequestFingerprint withCaller = withContext.withPrincipal(principal).withSender(sender);
        return withFingerprint(withCaller.isFromEntity() ? withCaller : withCaller.withoutSendingEntity());
    }

    /** Returns whether both keys have a fingerprint, and the fingerprints show that the requests differ. */
    public boolean hasOtherContentThan(IdempotencyKey other) {
        return fingerprint != null && other.fingerprint != null && fingerprint.conflictsWith(other.fingerprint);
    }

    /** Returns whether the first use of this key is known to belong to another caller. */
    public boolean hasOtherCallerThan(IdempotencyKey first) {
        return fingerprint != null && first.fingerprint != null && fingerprint.hasOtherCallerThan(first.fingerprint);
    }

    /**
     * Returns whether the first use of this key is known to belong to another principal. Another context is no proof of
     * that, because a user's context can change, for example with a role.
     */
    public boolean hasOtherPrincipalThan(@Nullable DeliveryKey first) {
        return fingerprint != null
                && first instanceof IdempotencyKey other
                && other.fingerprint != null
                && fingerprint.hasOtherPrincipalThan(other.fingerprint);
    }
}
