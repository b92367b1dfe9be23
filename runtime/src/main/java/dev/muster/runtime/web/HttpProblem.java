package dev.muster.runtime.web;

import java.util.Objects;

/**
 * Thrown by a {@link Handler} or an {@link EventsHandler} to refuse a request. The client gets the status and an RFC
 * 9457 problem document, and nothing is logged.
 */
public final class HttpProblem extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The HTTP status. */
    private final int status;

    /**
     * Creates a refusal.
     *
     * @param detail the explanation that the client gets
     * @throws IllegalArgumentException if the status is not between 400 and 599
     */
    public HttpProblem(int status, String detail) {
        super(Objects.requireNonNull(detail, "detail"), null, false, false);
        if (status < 400 || status > 599) {
            throw new IllegalArgumentException("status must be between 400 and 599, was " + status);
        }
        this.status = status;
    }

    /** Returns the HTTP status. */
    public int status() {
        return status;
    }
}
