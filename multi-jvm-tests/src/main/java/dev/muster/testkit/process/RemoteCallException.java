package dev.muster.testkit.process;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a remote call fails in the forked JVM. It carries the remote stack trace and causes. The caller's own
 * stack trace is attached as a suppressed exception.
 */
public final class RemoteCallException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String remoteType;

    RemoteCallException(String process, RemoteThrowable remote) {
        super("on " + process + ": " + remote.type() + ": " + remote.message(), causeOf(process, remote));
        this.remoteType = remote.type();
        setStackTrace(remote.stackTrace().toArray(StackTraceElement[]::new));
        addSuppressed(new Throwable("called from here"));
    }

    /** Returns the fully qualified class name of the exception that the call threw. */
    public String remoteType() {
        return remoteType;
    }

    private static @Nullable RemoteCallException causeOf(String process, RemoteThrowable remote) {
        RemoteThrowable cause = remote.cause();
        return cause == null ? null : new RemoteCallException(process, cause);
    }
}
