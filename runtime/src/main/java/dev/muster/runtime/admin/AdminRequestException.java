package dev.muster.runtime.admin;

/**
 * Rejects an admin request that is well-formed but cannot be fulfilled. It carries the HTTP status and a message for
 * the operator.
 */
public final class AdminRequestException extends RuntimeException {
    private final int status;

    public AdminRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    int status() {
        return status;
    }
}
