package dev.muster.sharding;

import dev.muster.entityapi.spi.RejectionCodes;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that the entity's handler rejected the request with {@link Entity#reject(String)}. The state is unchanged, and
 * {@link #getMessage()} returns the reason that the handler gave. If the handler also gave a {@link #code()}, callers
 * can use it to distinguish rejections without examining the text.
 *
 * <p>{@link Workflow#run} fails with this exception and the outcome {@link RequestOutcome#APPLIED} if the workflow has been
 * undone. A step without a compensation then stays in effect.
 *
 * <p>Muster itself rejects a request whose idempotency key belongs to another request or caller. The reason is then
 * {@link FailureReason#KEY_REUSED}, and the outcome {@link RequestOutcome#UNKNOWN}.
 *
 * <p>Muster rejects an outbox message with that outcome and the code {@code reply-lost} if its receiver has
 * {@linkplain Waiting lost the deferred reply}.
 *
 * <p>A workflow's {@linkplain Workflow#call call} to an external service fails with this exception to signal that the
 * service rejected it and did nothing.
 */
public final class RequestRejected extends EntityException {
    private static final long serialVersionUID = 1L;

    /**
     * A workflow appends its status to a rejection, or why it cannot store a signal. Both may quote an exception. They are
     * recognized here and not when a reply is decoded, because applications pass such a reason on in their own
     * rejections.
     */
    private static final Pattern APPENDED_BY_WORKFLOW =
            Pattern.compile(": WorkflowStatus\\[phase=[A-Z]+, step=|(?<=] cannot store the signal) for \\[");

    private final @Nullable String code;

    /** Creates an exception whose message is the reason for the rejection. */
    public RequestRejected(String message) {
        this(FailureReason.REJECTED, RequestOutcome.NOT_APPLIED, message, null);
    }

    /**
     * Creates an exception with the reason for the rejection and a cause. The cause is available only in the process
     * where the exception was created.
     */
    public RequestRejected(String message, Throwable cause) {
        super(FailureReason.REJECTED, RequestOutcome.NOT_APPLIED, message, cause);
        this.code = null;
    }

    RequestRejected(FailureReason reason, RequestOutcome outcome, String message, @Nullable String code) {
        super(reason, outcome, message);
        this.code = code;
    }

    /**
     * Creates an exception with a code and the reason for the rejection.
     *
     * @param code 1 to 64 ASCII letters, digits, dots, hyphens or underscores, such as {@code sold-out}
     * @throws IllegalArgumentException if the code has another form
     */
    public static RequestRejected withCode(String code, String message) {
        return withCode(code, message, RequestOutcome.NOT_APPLIED);
    }

    /** Like {@link #withCode(String, String)}, with another outcome, such as that of an undone {@link Workflow#run}. */
    public static RequestRejected withCode(String code, String message, RequestOutcome outcome) {
        return new RequestRejected(
                FailureReason.REJECTED,
                Objects.requireNonNull(outcome, "outcome"),
                message,
                RejectionCodes.requireValid(code));
    }

    /**
     * Returns the code that the handler passed to {@link Entity#rejectWithCode(String, String)}. It is empty if the handler gave
     * none, or if the rejection has passed through a node that runs a release of Muster without codes.
     */
    public Optional<String> code() {
        return Optional.ofNullable(code);
    }

    /** Returns the part of a rejection's reason that callers outside the application may see. */
    static String redact(@Nullable String reason) {
        if (reason == null) {
            return "The request was rejected.";
        }
        Matcher appended = APPENDED_BY_WORKFLOW.matcher(reason);
        return appended.find() ? reason.substring(0, appended.start()) : reason;
    }
}
