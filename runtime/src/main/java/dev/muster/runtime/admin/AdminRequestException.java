package dev.muster.runtime.admin;

/** A request that is understood and cannot be met: an HTTP status, and a sentence for the operator. */
final class AdminRequestException extends RuntimeException {
    private final int status;

    AdminRequestException(int status, String message) {
        super(message);
        this.status = status;
    }

    int status() {
        return status;
    }
}
