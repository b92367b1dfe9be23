package dev.muster.entityapi.json;

import java.util.Locale;

/** The kinds of RFC 9457 problem documents that the HTTP API returns. */
public enum ProblemType {
    INVALID_REQUEST(400, false, "The request is not valid"),
    UNAUTHENTICATED(401, false, "The caller is not authenticated"),
    FORBIDDEN(403, false, "The caller may not send this request"),
    NOT_EXPOSED(404, false, "No such request is exposed"),
    METHOD_NOT_ALLOWED(405, false, "The method is not allowed"),
    REQUEST_TIMEOUT(408, false, "The request did not arrive in time"),
    REJECTED(409, false, "The entity rejected the request"),
    KEY_EXPIRED(410, true, "The idempotency key has expired"),
    BODY_TOO_LARGE(413, false, "The body is too large"),
    UNSUPPORTED_MEDIA_TYPE(415, false, "The body is not JSON"),
    KEY_REUSED(422, true, "The idempotency key was used for another request"),
    OVERLOADED(429, false, "The service is overloaded"),
    HEADERS_TOO_LARGE(431, false, "The path or the headers are too large"),
    INTERNAL_ERROR(500, false, "The request could not be sent"),
    ENTITY_FAILED(500, true, "The entity failed"),
    UNSERIALIZABLE(500, true, "The request or its reply could not be serialized"),
    UNAVAILABLE(503, false, "The service is unavailable"),
    WRITE_FAILED(504, true, "The store did not confirm the write"),
    TIMEOUT(504, true, "The entity did not reply in time");

    private final int status;
    private final boolean isOutcomeUnknown;
    private final String title;

    ProblemType(int status, boolean isOutcomeUnknown, String title) {
        this.status = status;
        this.isOutcomeUnknown = isOutcomeUnknown;
        this.title = title;
    }

    /** Returns the document's {@code type}, such as {@code urn:muster:problem:key-reused}. */
    public String uri() {
        return "urn:muster:problem:" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public int status() {
        return status;
    }

    public String title() {
        return title;
    }

    /**
     * Returns whether a problem of this type always means that the request, or an earlier one with the same idempotency
     * key, may have taken effect.
     */
    public boolean isOutcomeUnknown() {
        return isOutcomeUnknown;
    }

    /** Returns whether the outcome is unknown for a request whose handler has run and deferred its reply. */
    public boolean canFollowDeferredReply() {
        return this == OVERLOADED || this == UNAVAILABLE;
    }

    /** Returns the usual {@code outcome} of a document of this type. */
    public String outcome() {
        return outcomeText(isOutcomeUnknown);
    }

    /** Returns the value of a document's {@code outcome}: {@code unknown} or {@code not-applied}. */
    public static String outcomeText(boolean isUnknown) {
        return isUnknown ? "unknown" : "not-applied";
    }
}
