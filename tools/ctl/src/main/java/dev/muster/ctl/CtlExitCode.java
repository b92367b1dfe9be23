package dev.muster.ctl;

/** How a command ends. Scripts rely on the codes. */
enum CtlExitCode {
    /** It is done, and all is well. */
    OK(0),
    /** The cluster has answered that something is wrong, is not there, or is not done. */
    FAILURE(1),
    /** The arguments make no sense. */
    USAGE_ERROR(2),
    /** The node has not answered, or cannot now. */
    UNAVAILABLE(3),
    /** The node requires another token or host name, or something in front of it denied access. */
    ACCESS_DENIED(4),
    /** What is shown lacks the part of some member. */
    INCOMPLETE(5);

    private final int code;

    CtlExitCode(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }
}
