package dev.muster.sharding.routing;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.Told;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/**
 * Stands for whoever on this node tells entities of a type something. Nobody waits for answers, but a request that cannot be carried out yet comes
 * back here. From then on it is asked, and so repeated, for as long as an ask of the type may take. Thread safe.
 */
final class ToldRequests implements Told {
    private static final Logger LOG = OneLineLogger.of(ToldRequests.class);
    private static final long LOG_PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    private final Region region;
    private final AtomicLong lastLoggedNanos = new AtomicLong(System.nanoTime() - LOG_PERIOD_NANOS);

    ToldRequests(Region region) {
        this.region = region;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // nobody waits
    public void notYet(Delivery told, String text) {
        Object request;
        try {
            request = told.request() instanceof Encoded encoded
                    ? region.protocol().request(encoded)
                    : told.request();
        } catch (NotYet | UnserializableMessage malformed) { // this node never told that
            region.node().tallies().unserializableMessages.increment();
            return;
        }
        PendingAsk<Object> ask = region.node()
                .asks()
                .open(
                        region,
                        told.entityId(),
                        request.getClass(),
                        region.hosting().settings().askTimeout());
        ask.whenComplete((reply, failure) -> {
            if (failure instanceof NotOwner || failure instanceof Overloaded) { // else its entity has taken it
                dropped(failure);
            }
        });
        ask.sends(told.from(ask));
        ask.fail(Verdict.NOT_YET, text);
    }

    /** One that was told will not arrive. */
    void dropped(Throwable reason) {
        region.node().tallies().undelivered.increment();
        long now = System.nanoTime();
        long last = lastLoggedNanos.get();
        if (now - last >= LOG_PERIOD_NANOS && lastLoggedNanos.compareAndSet(last, now)) {
            LOG.warn("a request that was told is dropped, and perhaps others: [{}]", reason.getMessage());
        }
    }
}
