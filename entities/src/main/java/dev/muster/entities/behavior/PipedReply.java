package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.membership.log.ThrowableText;
import dev.muster.sharding.Effect;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import org.jspecify.annotations.Nullable;

/** The outcome of the stage of {@code replyWhenComplete}, which its pipe produces in place of a request. */
public record PipedReply(
        DeferredReplyQueue caller,
        @Nullable Object value,
        @Nullable Throwable failure) {
    /** Returns whether the stage has failed without a definite rejection. */
    public boolean isOutcomeUnknown() {
        return failure != null
                && !(failure instanceof RequestRejected rejected
                        && rejected.reason() == FailureReason.REJECTED
                        && rejected.outcome() != RequestOutcome.UNKNOWN);
    }

    /** Completes the deferred request. It runs as a handler. */
    Effect<?> send(String entityLabel) {
        if (failure == null) {
            caller.replyAll(value);
        } else if (failure instanceof RequestRejected rejected && !isOutcomeUnknown()) {
            caller.rejectAll(new BehaviorOutput.Reject(
                    rejected.code().orElse(null),
                    String.valueOf(rejected.getMessage()),
                    rejected.outcome() == RequestOutcome.APPLIED));
        } else {
            caller.abandonAll(EncodedReply.failure(
                    ReplyStatus.ENTITY_FAILED,
                    entityLabel + " has no reply, because the stage of replyWhenComplete failed: "
                            + ThrowableText.describe(failure)));
        }
        return new Effect.Done();
    }
}
