package dev.muster.entities.deferred;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.FailureCodec.ReturnCause;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the asks without a key whose replies one entity instance has deferred. Those that are still pending when the
 * instance stops are returned to their callers, which retry them. An ask whose handler has started a pipe or sent
 * a request fails instead, because a retry would repeat that work. Not thread safe: the instance owns it.
 */
final class DeferredAsks {
    private final EntityBehavior behavior;
    private final Set<DeferredRequest> pending = new LinkedHashSet<>();
    private int unsentCount;

    DeferredAsks(EntityBehavior behavior) {
        this.behavior = behavior;
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    /** Defers the reply to a request by adding it to a queue. A one-way request needs no reply and is ignored. */
    void add(DeferredReplyQueue replies, RequestDelivery delivery, Class<?> requestType, boolean hasStartedWork) {
        if (delivery.replyTo().isOneWay()) {
            return;
        }
        DeferredRequest request = new DeferredRequest(
                replies, delivery.withoutContent(), requestType, !hasStartedWork || behavior.resumesOwnWork());
        pending.add(request);
        replies.add(request);
    }

    /** Returns whether a handler has given a reply that is waiting for its commit. */
    boolean hasUnsentReplies() {
        return unsentCount > 0;
    }

    /** Takes back the replies of a handler whose effects were discarded. */
    void requeueUnsentReplies() {
        unsentCount = 0;
        for (DeferredRequest request : List.copyOf(pending)) {
            if (request.hasReply) {
                request.hasReply = false;
                request.queue.add(request);
            }
        }
    }

    /** Returns all pending requests to their callers for a retry, because the instance is stopping. */
    void close() {
        List<DeferredRequest> requests = List.copyOf(pending);
        pending.clear();
        unsentCount = 0;
        for (DeferredRequest request : requests) {
            RequestDelivery delivery = request.delivery;
            EncodedReply returned = FailureCodec.returned(delivery, ReturnCause.STOPPED);
            if (request.isRepeatable) {
                delivery.replyTo().replyEncoded(returned);
            } else {
                delivery.replyTo()
                        .fail(
                                ReplyStatus.ENTITY_FAILED,
                                returned.text() + "; its handler has started other work, so the outcome is unknown");
            }
        }
    }

    /**
     * One deferred request. Its reply is a side effect of the handler that produces it, so it is sent only if that
     * handler and its write succeed. Otherwise the instance stops and the request is returned for a retry.
     */
    private final class DeferredRequest implements DeferredReplyQueue.Caller {
        private final DeferredReplyQueue queue;
        private final RequestDelivery delivery;
        private final Class<?> requestType;
        private final boolean isRepeatable;
        /** Whether a handler has produced the reply, which may still be waiting for a write to commit. */
        private boolean hasReply;

        DeferredRequest(
                DeferredReplyQueue queue, RequestDelivery delivery, Class<?> requestType, boolean isRepeatable) {
            this.queue = queue;
            this.isRepeatable = isRepeatable;

            this.delivery = delivery;
            this.requestType = requestType;
        }

        @Override
        public void reply(@Nullable Object value) {
            complete(waiting -> waiting.replyTo().reply(requestType, value));
        }

        @Override
        public void reject(BehaviorOutput.Reject rejection) {
            complete(waiting -> rejection.sendTo(waiting.replyTo()));
        }

        @Override
        public void failOverloaded() {
            complete(waiting -> waiting.replyTo()
                    .replyEncoded(FailureCodec.evicted(waiting.label(), DeferredReplyQueue.MAX_WAITING, false)));
        }

        @Override
        public void abandon(EncodedReply failure) {
            complete(waiting -> waiting.replyTo().replyEncoded(failure));
        }

        @Override
        public @Nullable ExpiringAsk ask() {
            return delivery.expiringAsk();
        }

        @Override
        public boolean isGone() {
            return delivery.replyTo().isFinished() || delivery.replyTo().remainingMillis() == 0;
        }

        private void complete(Consumer<RequestDelivery> sendReply) {
            unsentCount += !hasReply && pending.contains(this) ? 1 : 0;
            hasReply = true;

            Runnable sendAction = () -> {
                if (pending.remove(this)) {
                    unsentCount--;
                    sendReply.accept(delivery);
                }
            };
            if (!behavior.tryDeferSend(sendAction)) {
                sendAction.run();
            }
        }
    }
}
