package dev.muster.entities.foundation.request;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The failure of one attempt, as {@link FailureCodec} decodes it from a reply.
 *
 * @param message the text for the log; no decision depends on it
 * @param notice not null if the failure is addressed to the sender's outbox
 * @param code not null if the handler rejected the request with a code
 */
public record RequestFailure(
        FailureReason reason,
        RequestOutcome outcome,
        String message,
        @Nullable InboxNotice notice,
        @Nullable String code) {
    public RequestFailure(FailureReason reason, RequestOutcome outcome, String message, @Nullable InboxNotice notice) {
        this(reason, outcome, message, notice, null);
    }

    public EntityException toException() {
        return code == null
                ? EntityException.of(reason, outcome, message)
                : RequestRejected.withCode(code, message, outcome);
    }

    /** Returns whether the entity has answered for all attempts with the idempotency key, and not only for one. */
    static boolean coversEarlierAttempts(FailureReason reason) {
        // A key from the future is refused without a stored reply, so an earlier attempt that arrives late could still
        // run. An entity that has failed may not even have read its stored replies.
        return reason == FailureReason.REJECTED
                || reason == FailureReason.KEY_REUSED
                || reason == FailureReason.KEY_EXPIRED;
    }

    /** Returns the failure to report if the handler has run for an earlier attempt and has deferred its reply. */
    public static EntityException afterParkedAttempt(EntityException last) {
        if (last.outcome() != RequestOutcome.NOT_APPLIED || coversEarlierAttempts(last.reason())) {
            return last;
        }
        if (last instanceof AskTimeout timeout) {
            return withWait(timeout, timeout.timeout(), RequestOutcome.UNKNOWN);
        }
        return EntityException.of(
                last.reason(),
                RequestOutcome.UNKNOWN,
                "The outcome is unknown, because the handler ran for an earlier attempt. The last attempt failed: "
                        + last.getMessage());
    }

    /** Returns the failure of a keyed ask that was not sent, or not sent again, because of a refusal by its entity. */
    static EntityException behind(Throwable refusal) {
        boolean isOverload = refusal instanceof EntityException typed && typed.reason() == FailureReason.OVERLOADED;
        return EntityException.of(
                isOverload ? FailureReason.OVERLOADED : FailureReason.UNAVAILABLE,
                RequestOutcome.NOT_APPLIED,
                "Nothing was done, because the request could not be sent in its order: " + refusal.getMessage());
    }

    /** Returns a copy of a timeout with another duration and outcome. */
    static AskTimeout withWait(AskTimeout last, Duration waited, RequestOutcome outcome) {
        return copy(last, waited, last.progress(), outcome);
    }

    /** Returns a copy of a timeout with the cause that the entity has reported. */
    static EntityException withCause(EntityException failure, String cause) {
        return failure instanceof AskTimeout last ? copy(last, last.timeout(), cause, last.outcome()) : failure;
    }

    private static AskTimeout copy(AskTimeout last, Duration waited, String progress, RequestOutcome outcome) {
        return new AskTimeout(
                new AskTimeout.Circumstances(
                        last.entity(),
                        last.request(),
                        waited,
                        last.shard(),
                        last.owner().orElse(null),
                        progress),
                outcome);
    }
}
