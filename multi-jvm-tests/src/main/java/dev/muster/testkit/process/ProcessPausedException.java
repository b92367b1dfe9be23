package dev.muster.testkit.process;

/** Thrown when a forked JVM cannot be called because it is paused. Nothing has been sent to it. */
public final class ProcessPausedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ProcessPausedException(String message) {
        super(message);
    }
}
