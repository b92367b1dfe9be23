package dev.muster.sharding.behavior;

import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.RequestDelivery;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that one instance of an entity is to answer later. Those that are left when it ends go back to whoever asked, who sends them again.
 * Not thread safe: the instance owns it.
 */
public final class DeferredReplies {
    private final EntityBehavior behavior;
    private final Set<DeferredRequest> pending = new LinkedHashSet<>();

    /** For the instance with this behavior. */
    public DeferredReplies(EntityBehavior behavior) {
        this.behavior = behavior;
    }

    /** Puts a request of the class {@code requestType} off. One that was told is over with this. */
    public void add(DeferredReplyQueue replies, RequestDelivery delivery, Class<?> requestType) {
        if (delivery.replyTo().isOneWay()) {
            return;
        }
        DeferredRequest request = new DeferredRequest(delivery, requestType);
        pending.add(request);
        replies.add(request);
    }

    /** The answers that the last code gave do not leave: those who wait for them go back, as nothing else in the entity knows them any more. */
    public void returnUnsentReplies() {
        returnForRetry(
                pending.stream().filter(request -> request.hasReply).toList(),
                "cannot yet store the write that its reply depends on");
    }

    /** The instance ends. */
    public void close() {
        returnForRetry(List.copyOf(pending), "was stopped before it replied");
    }

    private void returnForRetry(List<DeferredRequest> requests, String reason) {
        requests.forEach(pending::remove);
        for (DeferredRequest request : requests) {
            RequestDelivery delivery = request.delivery;
            delivery.replyTo().requestRetry(delivery, delivery.label() + " " + reason);
        }
    }

    /** One of them. Its answer leaves with all else that the code at work asks for, or not at all; then the instance ends, and it goes back. */
    private final class DeferredRequest implements DeferredReplyQueue.Caller {
        private final RequestDelivery delivery;
        private final Class<?> requestType;
        /** It has its answer, which may still wait for a write. */
        private boolean hasReply;

        DeferredRequest(RequestDelivery delivery, Class<?> requestType) {
            this.delivery = delivery;
            this.requestType = requestType;
        }

        @Override
        public void reply(@Nullable Object value) {
            complete(waiting -> waiting.replyTo().reply(requestType, value));
        }

        @Override
        public void reject(String reason) {
            complete(waiting -> waiting.replyTo().fail(ReplyStatus.REJECTED, reason));
        }

        @Override
        public void failOverloaded() {
            complete(waiting -> waiting.replyTo()
                    .fail(
                            ReplyStatus.OVERLOADED,
                            waiting.label() + " has more than " + DeferredReplyQueue.MAX_WAITING
                                    + " requests waiting for a deferred reply"));
        }

        private void complete(Consumer<RequestDelivery> sendReply) {
            hasReply = true;
            Runnable sendAction = () -> {
                if (pending.remove(this)) {
                    sendReply.accept(delivery);
                }
            };
            if (!behavior.tryDeferSend(sendAction)) {
                sendAction.run();
            }
        }
    }
}
