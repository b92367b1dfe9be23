package dev.muster.ctl;

/** The end of a command that has nothing to show but one sentence. */
class CtlException extends RuntimeException {
    private final CtlExitCode exitCode;

    /** The node is there, and says nothing: unlike one that refuses the connection, it may still do what it was told. */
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
