package dev.muster.sharding;

/**
 * Reports that one attempt at a workflow's {@linkplain Workflow#call call} failed and certainly changed nothing, for
 * example because the connection was refused. Throw it from the call, or fail the call's stage with it.
 *
 * <p>The call is retried like any other failed call. If every attempt fails in this way, the outcome of the step is
 * known, so the workflow compensates or takes its detour as soon as the attempts or the time are used up. See also
 * {@link WorkflowStep#noEffectOn}.
 */
public final class CallHadNoEffect extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message is reported as the step's last failure. */
    public CallHadNoEffect(String message) {
        super(message);
    }

    /** Creates an exception with a message and the failure of the client. */
    public CallHadNoEffect(String message, Throwable cause) {
        super(message, cause);
    }
}
