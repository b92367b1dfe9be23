package dev.muster.simulation.membership;

/** Thrown when a SWIM simulation violates an invariant. */
final class InvariantViolationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvariantViolationException(String message) {
        super(message);
    }
}
