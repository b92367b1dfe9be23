package dev.muster.client;

/**
 * Indicates that a call did not reach the entity because the caller has no access, the request is invalid or not
 * exposed, or its headers could not be prepared. The call had no effect, and repeating it unchanged is unlikely to
 * help.
 *
 * <p>This is not an {@link dev.muster.sharding.EntityException}, because it cannot occur inside a cluster.
 */
public final class CallRefused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final String problemType;
    private final String field;

    CallRefused(String message, int status, String problemType, String field) {
        super(message);
        this.status = status;
        this.problemType = problemType;
        this.field = field;
    }

    /** Returns the HTTP status, such as 401 or 404; 0 if the client did not send the request. */
    public int status() {
        return status;
    }

    /**
     * Returns the type of the problem document, such as {@code urn:muster:problem:forbidden}; empty if the refusal did
     * not come from a node.
     */
    public String problemType() {
        return problemType;
    }

    /** Returns the path of the invalid field, such as {@code items[2].price}; empty if no single field is at fault. */
    public String field() {
        return field;
    }
}
