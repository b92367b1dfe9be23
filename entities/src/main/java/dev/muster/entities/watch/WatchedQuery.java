package dev.muster.entities.watch;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.RequestRejector;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.sharding.RequestContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One query that nodes are watching on one entity instance, with its parked polls and its latest reply. The reply is
 * only a cache: its hash is enough to park the polls that have it, and for any other the handler can run again. Not
 * thread safe.
 */
final class WatchedQuery {
    private static final int OVERHEAD_BYTES = 320;

    final Id id;

    /** The parked polls, by the id of their feed. */
    final Map<Long, Watchers.Poll> polls = new LinkedHashMap<>();

    /** Whether a poll has arrived since the last tick. */
    boolean wasPolled;

    /** How long the last evaluation took. */
    long costNanos;

    private final Object request;

    /** The answer for a poll that does not have the latest reply; null if it is not kept. */
    private @Nullable EncodedReply answer;

    private boolean isSuccess;
    private long hash;

    /** The entity's change count when the handler last ran. */
    private long evaluatedAt = -1;

    /** The reply may depend on the context, so watchers share a query only if they have the same one. */
    record Id(EncodedValue payload, RequestContext context) {}

    WatchedQuery(Id id, Object request) {
        this.id = id;
        this.request = request;
    }

    /** Estimates the size of the query in its encoded and decoded forms, without its polls and its reply. */
    long bytes() {
        return OVERHEAD_BYTES + 2L * id.payload().cbor().size() + ContextText.estimateBytes(id.context());
    }

    long replyBytes() {
        return answer == null ? 0 : answer.value().size() + answer.text().length();
    }

    void dropReply() {
        answer = null;
    }

    /** Returns whether the handler has to run before a poll can be answered or left waiting. */
    boolean needsEvaluation(WatchKey poll, long changeCount) {
        return evaluatedAt != changeCount || (answer == null && !isKnownTo(poll));
    }

    /** Returns whether the handler has to run for any parked poll. */
    boolean isDue(long changeCount) {
        for (Watchers.Poll poll : polls.values()) {
            if (needsEvaluation(poll.key(), changeCount)) {
                return true;
            }
        }
        return false;
    }

    /** Runs the query's handler. */
    void evaluate(EntityMailbox mailbox, Function<Object, BehaviorOutput> handler, long changeCount) {
        evaluatedAt = changeCount;
        BehaviorOutput output = handler.apply(request);
        EncodedReply reply;
        try {
            reply = encode(output, mailbox);
        } catch (Throwable thrown) { // Encoding runs the reply's accessors, which are user code.
            reply = EncodedReply.failure(ReplyStatus.UNSERIALIZABLE, RequestRejector.describeFailure(thrown));
        }
        UUID digest = UUID.nameUUIDFromBytes(reply.value().bytes());
        hash = (digest.getMostSignificantBits() ^ digest.getLeastSignificantBits()) & Long.MAX_VALUE;
        isSuccess = reply.status() == ReplyStatus.SUCCESS;
        answer = isSuccess ? PollResult.ofQuery(hash, reply.value()).toReply() : reply;
    }

    private EncodedReply encode(BehaviorOutput output, EntityMailbox mailbox) {
        EntityTypeContext typeContext = mailbox.entities().typeContext();
        if (output instanceof BehaviorOutput.Reply value) {
            Cbor encoded = typeContext.protocol().encodeReply(request.getClass(), value.value());
            typeContext
                    .messageLimit()
                    .requireFits("the reply to " + WireNames.displayName(request.getClass()), encoded);
            return EncodedReply.success(encoded);
        }
        return toFailure(output, mailbox);
    }

    /** Encodes a rejection or a failure. */
    static EncodedReply toFailure(BehaviorOutput output, EntityMailbox mailbox) {
        if (output instanceof BehaviorOutput.Fail fail) {
            return EncodedReply.failure(
                    ReplyStatus.ENTITY_FAILED,
                    mailbox.label() + " failed: " + RequestRejector.describeFailure(fail.cause()));
        }
        return ((BehaviorOutput.Reject) output).toReply();
    }

    /** Returns whether the polling node has the latest reply, so that its poll may wait. */
    boolean isKnownTo(WatchKey poll) {
        return isSuccess && poll.position() == hash;
    }

    /** Returns the answer to a poll that {@linkplain #needsEvaluation needs no evaluation}. */
    EncodedReply answer(WatchKey poll) {
        return isKnownTo(poll) ? PollResult.ofQuery(hash, null).toReply() : Objects.requireNonNull(answer);
    }
}
