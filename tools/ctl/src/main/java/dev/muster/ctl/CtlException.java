package dev.muster.ctl;

/** Ends a command with a one-line error message and an exit code. */
class CtlException extends RuntimeException {
    private final CtlExitCode exitCode;

    /** No response arrived in time. Unlike after a refused connection, the node may still carry out the command. */
    static final class ResponseTimeout extends CtlException {
        ResponseTimeout(String message) {
            super(CtlExitCode.UNAVAILABLE, message);
        }
    }

    CtlException(CtlExitCode exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    CtlExitCode exitCode() {
        return exitCode;
    }
}
