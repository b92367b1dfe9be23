package dev.muster.entities.reference;

import dev.muster.entities.foundation.request.OneWayReplyTo;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/** The reply target for the tells that this node sends to one entity type. Replies are discarded. Thread safe. */
public final class TellReplyTo implements OneWayReplyTo {
    private static final Logger LOG = OneLineLogger.of(TellReplyTo.class);
    private static final long LOG_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    private final EntityGateway gateway;
    private final AtomicLong lastLoggedNanos = new AtomicLong(System.nanoTime() - LOG_PERIOD_NANOS);

    public TellReplyTo(EntityGateway gateway) {
        this.gateway = gateway;
    }

    /** Counts an undeliverable tell, and logs at most one warning per minute. */
    public void recordDropped(String reason) {
        gateway.counters().undeliveredRequests.increment();
        long nowNanos = System.nanoTime();
        long lastNanos = lastLoggedNanos.get();
        if (nowNanos - lastNanos >= LOG_PERIOD_NANOS && lastLoggedNanos.compareAndSet(lastNanos, nowNanos)) {
            LOG.warn("Dropped a tell that could not be delivered (logged at most once per minute): [{}]", reason);
        }
    }
}
