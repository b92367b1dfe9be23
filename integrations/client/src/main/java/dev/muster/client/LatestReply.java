package dev.muster.client;

import dev.muster.sharding.UnserializableMessage;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the replies of a watch to its subscriber, one call at a time. It buffers only the newest reply, so the
 * connection is read at full speed however slow the subscriber is. Thread safe.
 */
final class LatestReply<R> implements Flow.Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(MusterClient.class);

    private final Target target;
    private final Flow.Subscriber<? super R> subscriber;
    private final Executor executor;
    private final Runnable disconnect;

    private long demand;
    private byte @Nullable [] pending;
    private @Nullable Throwable failure;
    private boolean isEnded;

    /** Whether a thread is calling the subscriber. The first call is {@code onSubscribe}. */
    private boolean isDraining = true;

    // Only the draining thread uses these. Equal replies can differ in their JSON, and replies with arrays are not
    // equal.
    private byte @Nullable [] deliveredJson;
    private @Nullable Object delivered;

    LatestReply(Target target, Flow.Subscriber<? super R> subscriber, Executor executor, Runnable disconnect) {
        this.target = target;
        this.subscriber = subscriber;
        this.executor = executor;
        this.disconnect = disconnect;
    }

    void start() {
        executor.execute(() -> {
            callSubscriber(() -> subscriber.onSubscribe(this));
            drain();
        });
    }

    synchronized void offer(byte[] json) {
        if (failure == null && !isEnded) {
            pending = json;
            scheduleDrain();
        }
    }

    /** Ends the subscription, after the pending reply if there is demand for it. */
    void fail(Throwable cause) {
        disconnect.run();
        synchronized (this) {
            if (failure == null) {
                failure = cause;
                scheduleDrain();
            }
        }
    }

    @Override
    public void request(long count) {
        if (count <= 0) {
            fail(new IllegalArgumentException("the demand must be positive (rule 3.9), was " + count));
            return;
        }
        synchronized (this) {
            demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            scheduleDrain();
        }
    }

    @Override
    public void cancel() {
        synchronized (this) {
            isEnded = true;
            pending = null;
        }
        disconnect.run();
    }

    private void scheduleDrain() {
        if (!isDraining && !isEnded && (failure != null || (pending != null && demand > 0))) {
            isDraining = true;
            executor.execute(this::drain);
        }
    }

    private void drain() {
        for (Runnable signal = nextSignal(); signal != null; signal = nextSignal()) {
            callSubscriber(signal);
        }
    }

    private synchronized @Nullable Runnable nextSignal() {
        byte[] json = pending;
        Throwable cause = failure;
        if (!isEnded && json != null && demand > 0) {
            pending = null;
            return () -> deliver(json);
        } else if (!isEnded && cause != null) {
            isEnded = true;
            return () -> subscriber.onError(cause);
        }
        isDraining = false;
        return null;
    }

    @SuppressWarnings("unchecked") // The codec is that of the query's reply type.
    private void deliver(byte[] json) {
        if (Arrays.equals(json, deliveredJson)) {
            return;
        }
        Object reply;
        try {
            reply = target.readReply(json);
            if (reply == null) {
                throw new UnserializableMessage("the watch of " + target + " got null as a reply");
            } else if (reply.equals(delivered)) {
                return;
            }
        } catch (RuntimeException | Error e) {
            fail(e);
            return;
        }
        deliveredJson = json;
        delivered = reply;
        synchronized (this) {
            demand--;
        }
        subscriber.onNext((R) reply);
    }

    private void callSubscriber(Runnable signal) {
        try {
            signal.run();
        } catch (Throwable thrown) {
            cancel();
            LOG.warn("Canceled the watch of {}, because its subscriber threw", target, thrown);
        }
    }
}
