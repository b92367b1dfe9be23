package dev.muster.simulation.membership;

/** Something that must never happen happened in a simulated run. */
final class InvariantViolationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvariantViolationException(String message) {
        super(message);
    }
}
