package dev.muster.ctl;

/** The exit codes of {@code muster ctl}. Scripts rely on the numbers. */
enum CtlExitCode {
    /** The command succeeded and found no problem. */
    OK(0),
    /** The command found a problem, found nothing, or did not complete its action. */
    FAILURE(1),
    /** The arguments are invalid. */
    USAGE_ERROR(2),
    /** The node did not respond or cannot serve the request now. */
    UNAVAILABLE(3),
    /** The node rejected the token or the host name, or a proxy or filter denied access. */
    ACCESS_DENIED(4),
    /** The result is incomplete, because a member did not respond or rows were omitted. */
    INCOMPLETE(5),
    /** The request of {@code ask} may or may not have taken effect. */
    OUTCOME_UNKNOWN(6);

    private final int code;

    CtlExitCode(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }
}
