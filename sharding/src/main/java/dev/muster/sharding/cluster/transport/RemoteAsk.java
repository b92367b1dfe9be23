package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The reply target for an ask from another node. It sends the reply on a stream to that node. Thread safe. */
public final class RemoteAsk implements ExpiringAsk, RemoteSender {
    private final OutboundStream replyStream;
    private final long correlationId;
    private final Timeouts timeouts;
    private final long arrivedNanos;
    private final TypeProtocol protocol;
    private final ProtocolRegistry protocols;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    /**
     * The time that was left when the request was sent, or a negative value if the sender did not include it.
     *
     * @param callerMillis includes the later attempts of an idempotent request
     */
    public record Timeouts(long attemptMillis, long callerMillis) {}

    /** Creates the reply target for an ask from the node that {@code replyStream} leads to. */
    public RemoteAsk(
            OutboundStream replyStream,
            long correlationId,
            Timeouts timeouts,
            TypeProtocol protocol,
            ProtocolRegistry protocols) {
        this.timeouts = timeouts;
        this.arrivedNanos = replyStream.nanoTime();
        this.replyStream = replyStream;
        this.correlationId = correlationId;
        this.protocol = protocol;
        this.protocols = protocols;
    }

    @Override
    public long correlationId() {
        throw new AssertionError(
                "An ask from " + replyStream.receiver().node() + " must not be forwarded to another node");
    }

    @Override
    public void markSentTo(NodeId node) {
        throw new AssertionError(
                "An ask from " + replyStream.receiver().node() + " must not be forwarded, but was sent to " + node);
    }

    @Override
    public long remainingMillis() {
        return remainderOf(timeouts.attemptMillis());
    }

    @Override
    public long callerRemainingMillis() {
        return remainderOf(timeouts.callerMillis());
    }

    private long remainderOf(long timeoutMillis) {
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(replyStream.nanoTime() - arrivedNanos);
        return timeoutMillis < 0 ? timeoutMillis : Math.max(0, timeoutMillis - waitedMillis);
    }

    @Override
    public boolean hasExpired() {
        return callerRemainingMillis() == 0;
    }

    @Override
    public boolean refuseIfRepliesFillBudget(RequestDelivery ask) {
        return replyStream.refuseIfRepliesFillBudget(ask);
    }

    @Override
    public long timeoutMillis() {
        return timeouts.callerMillis();
    }

    @Override
    public NodeId from() {
        return replyStream.receiver().node();
    }

    @Override
    public int stream() {
        return replyStream.number();
    }

    @Override
    public void handBack(int shard, long epoch, RequestDelivery delivery) {
        // An attempt that has failed still marks the position of its idempotent request.
        if (isAnswered.compareAndSet(false, true) || delivery.key() instanceof IdempotencyKey) {
            replyStream.enqueue(new StreamItem.HandedBack(shard, epoch, delivery.withoutContent(), correlationId));
        }
    }

    @Override
    public boolean isFinished() {
        return isAnswered.get();
    }

    @Override
    public void requestRetry(RequestDelivery delivery, String reason) {
        fail(ReplyStatus.NOT_YET, reason);
    }

    @Override
    public boolean isOneWay() {
        return false;
    }

    @Override
    public void reply(Class<?> request, @Nullable Object value) {
        if (isAnswered.compareAndSet(false, true)) {
            EncodedReply answer =
                    EncodedReply.encode(protocols, protocol, request, value, replyStream.receiver()::messageLimit);
            replyStream.sendReply(correlationId, answer);
        }
    }

    @Override
    public void replyEncoded(EncodedReply answer) {
        if (isAnswered.compareAndSet(false, true)) {
            replyStream.sendReply(correlationId, answer);
        }
    }

    @Override
    public void fail(ReplyStatus status, String reason) {
        if (isAnswered.compareAndSet(false, true)) {
            replyStream.sendReply(correlationId, EncodedReply.failure(status, reason));
        }
    }
}
