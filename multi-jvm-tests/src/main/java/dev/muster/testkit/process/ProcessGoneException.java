package dev.muster.testkit.process;

/**
 * Thrown when a forked JVM is not running or exits before it replies. If a call was in progress, it may or may not have
 * taken effect.
 */
public final class ProcessGoneException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ProcessGoneException(String message) {
        super(message);
    }
}
