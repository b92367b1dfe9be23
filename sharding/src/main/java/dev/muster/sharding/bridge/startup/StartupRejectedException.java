package dev.muster.sharding.bridge.startup;

/** Thrown when a node must not start on its store. The message gives the cause and the remedy. */
public final class StartupRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StartupRejectedException(String message) {
        super(message);
    }

    StartupRejectedException(String message, Throwable cause) {
        super(message, cause);
    }
}
