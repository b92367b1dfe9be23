package dev.muster.sharding.cluster.routing;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.request.OneWayReplyTo;
import dev.muster.sharding.foundation.request.PendingAsk;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/**
 * The reply target for the tells that this node sends to one entity type. Replies are discarded, but a tell that the
 * owner cannot execute yet is returned here. It is then converted to an ask, which is retried until the type's ask
 * timeout. Thread safe.
 */
public final class TellRetrier implements OneWayReplyTo {
    private static final Logger LOG = OneLineLogger.of(TellRetrier.class);
    private static final long LOG_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    private final EntityGateway gateway;
    private final AtomicLong lastLoggedNanos = new AtomicLong(System.nanoTime() - LOG_PERIOD_NANOS);

    public TellRetrier(EntityGateway gateway) {
        this.gateway = gateway;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // a tell has no caller to report to
    public void requestRetry(RequestDelivery tell, String reason) {
        Object request;
        try {
            request = tell.request() instanceof EncodedValue encoded
                    ? gateway.protocol().decodeRequest(encoded)
                    : tell.request();
        } catch (ReleaseMismatchException
                | UnserializableMessage malformed) { // This node cannot have sent such a request.
            gateway.counters().unserializableMessages.increment();
            return;
        }
        PendingAsk<Object> ask = gateway.asks()
                .newAsk(
                        gateway,
                        tell.entityId(),
                        request.getClass(),
                        gateway.typeContext().settings().askTimeout());
        ask.whenComplete((reply, failure) -> {
            // After any other outcome, the entity may have received the request.
            if (failure instanceof EntityException refusal
                    && refusal.outcome() == RequestOutcome.NOT_APPLIED
                    && !(refusal instanceof RequestRejected)) {
                recordDropped(String.valueOf(failure.getMessage()));
            }
        });
        ask.setDelivery(tell.withReplyTo(ask));
        ask.fail(ReplyStatus.NOT_YET, reason);
    }

    /** Counts an undeliverable tell, and logs at most one warning per minute. */
    void recordDropped(String reason) {
        gateway.counters().undeliveredRequests.increment();
        long nowNanos = System.nanoTime();
        long lastNanos = lastLoggedNanos.get();
        if (nowNanos - lastNanos >= LOG_PERIOD_NANOS && lastLoggedNanos.compareAndSet(lastNanos, nowNanos)) {
            LOG.warn("Dropped a tell that could not be delivered (logged at most once per minute): [{}]", reason);
        }
    }
}
