package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.WireNames;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.WatchKey;
import dev.muster.sharding.foundation.watch.PollResult;
import java.util.UUID;
import java.util.function.Function;

/** One query that nodes are watching on one entity instance, with its latest reply. Not thread safe. */
final class WatchedQuery {
    private final Object request;
    private EncodedReply reply = EncodedReply.success(Cbor.EMPTY);
    private long hash;

    /** The entity's change count when the handler last ran. */
    private long evaluatedAt = -1;

    WatchedQuery(Object request) {
        this.request = request;
    }

    boolean isStale(long changeCount) {
        return evaluatedAt != changeCount;
    }

    /** Runs the query's handler, unless the entity has handled nothing since the last time. */
    void refresh(EntityMailbox mailbox, Function<Object, BehaviorOutput> evaluate, long changeCount) {
        if (!isStale(changeCount)) {
            return;
        }
        evaluatedAt = changeCount;
        BehaviorOutput output = evaluate.apply(request);
        try {
            reply = encode(output, mailbox);
        } catch (Throwable thrown) { // Encoding runs the reply's accessors, which are user code.
            reply = EncodedReply.failure(ReplyStatus.UNSERIALIZABLE, RequestRejector.describeFailure(thrown));
        }
        UUID digest = UUID.nameUUIDFromBytes(reply.value().bytes());
        hash = (digest.getMostSignificantBits() ^ digest.getLeastSignificantBits()) & Long.MAX_VALUE;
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
        if (output instanceof BehaviorOutput.Fail fail) {
            return EncodedReply.failure(
                    ReplyStatus.ENTITY_FAILED,
                    mailbox.label() + " failed: " + RequestRejector.describeFailure(fail.cause()));
        }
        return EncodedReply.failure(ReplyStatus.REJECTED, ((BehaviorOutput.Reject) output).reason());
    }

    /** Returns whether the polling node has the latest reply, so that its poll may wait. */
    boolean isKnownTo(WatchKey poll) {
        return reply.status() == ReplyStatus.SUCCESS && poll.position() == hash;
    }

    EncodedReply answer(WatchKey poll) {
        return reply.status() == ReplyStatus.SUCCESS
                ? PollResult.ofQuery(hash, isKnownTo(poll) ? null : reply.value())
                        .toReply()
                : reply;
    }
}
