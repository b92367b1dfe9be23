package dev.muster.testkit.process;

import org.jspecify.annotations.Nullable;

/** A remote call failed in the forked JVM; carries the stack trace and the causes from there. */
public final class RemoteCallException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String remoteType;

    RemoteCallException(String process, RemoteThrowable remote) {
        super("on " + process + ": " + remote.type() + ": " + remote.message(), causeOf(process, remote));
        this.remoteType = remote.type();
        setStackTrace(remote.stackTrace().toArray(StackTraceElement[]::new));
        addSuppressed(new Throwable("called from here"));
    }

    /** The class name of what the call threw. */
    public String remoteType() {
        return remoteType;
    }

    private static @Nullable RemoteCallException causeOf(String process, RemoteThrowable remote) {
        RemoteThrowable cause = remote.cause();
        return cause == null ? null : new RemoteCallException(process, cause);
    }
}
