package dev.muster.testkit.process;

/** Thrown when a forked JVM does not reply to a call in time. The call may still be running there. */
public final class CallTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1;

    CallTimeoutException(String message, Throwable cause) {
        super(message, cause);
    }
}
