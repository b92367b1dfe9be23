package dev.muster.testkit.process;

/** Thrown when a forked JVM, or the node in it, fails to start. The message includes the tail of its log. */
public final class StartException extends RuntimeException {
    private static final long serialVersionUID = 1;

    StartException(String message, Throwable cause) {
        super(message, cause);
    }
}
