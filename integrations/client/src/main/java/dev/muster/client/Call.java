package dev.muster.client;

import dev.muster.entityapi.schema.ValueShape;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One ask, from its first attempt to its result.
 *
 * <p>Attempts never overlap, and each step starts the next through an executor, so only the fields that {@link #stop}
 * uses need a lock. An attempt without a key may use all the remaining time, because it could not be repeated anyway.
 */
final class Call<R> implements Transport.Activity {
    /** A node's timeout is a little shorter than ours, so that a slow entity is not mistaken for a frozen node. */
    private static final long MAX_RESPONSE_MARGIN_NANOS = Duration.ofMillis(500).toNanos();

    private final Transport transport;
    private final Target target;
    private final byte[] body;
    private final @Nullable Key key;
    private final long startNanos = System.nanoTime();
    private final long deadlineNanos;
    private final HttpRequest.Builder template;
    private final Failover failover;
    private final CompletableFuture<R> result = new ContextualFuture<>();

    private boolean isLastAttempt;
    private @Nullable RuntimeException lastAmbiguous;
    private @Nullable RuntimeException lastParked;
    private @Nullable RuntimeException lastNotExposed;

    private @Nullable Exchange exchange;
    private boolean isStopped;

    record Key(String value, Instant firstTried) {}

    /** Throws {@link CallRefused} if the application's headers cannot be prepared. */
    Call(Transport transport, Target target, byte[] body, @Nullable Key key, Duration timeout) {
        this.transport = transport;
        this.target = target;
        this.body = body;
        this.key = key;
        this.failover = new Failover(transport.endpoints());
        this.template = transport
                .newRequest(target)
                .header("Content-Type", "application/json")
                .header("Accept", "application/json, application/problem+json");
        this.deadlineNanos = startNanos + timeout.toNanos();
        if (key != null) {
            template.header("Idempotency-Key", Target.escape(key.value()))
                    .header("Idempotency-First-Tried", key.firstTried().toString());
        }
    }

    /** Sends the first attempt. Throws if the client is closed or has too many calls. */
    CompletableFuture<R> start() {
        transport.admitCall(this, target);
        Future<?> unused = result.whenComplete((reply, failure) -> {
            if (failure != null) {
                stop(); // The caller may have canceled the future.
            }
        });
        attempt();
        return result;
    }

    @Override
    public void stop() {
        Exchange current;
        synchronized (this) {
            isStopped = true;
            current = exchange;
        }
        if (current != null) {
            current.abort(new IOException("the client was closed"));
        }
    }

    private synchronized boolean begin(Exchange next) {
        exchange = next;
        return !isStopped;
    }

    private synchronized boolean isStopped() {
        return isStopped;
    }

    private void attempt() {
        Exchange next = new Exchange(transport.settings().maxResponseBytes(), null);
        long nowNanos = System.nanoTime();
        long remainingNanos = deadlineNanos - nowNanos;
        if (!begin(next)) {
            fail(new Failure(Failure.Kind.FINAL, Transport.closedException(target)));
            return;
        } else if (remainingNanos <= 0) {
            fail(new Failure(
                    Failure.Kind.FINAL, new NotOwner(target + " had no effect: it timed out before it was sent")));
            return;
        }
        long timeoutNanos = key == null
                ? remainingNanos
                : Math.min(remainingNanos, transport.settings().attemptTimeout().toNanos());
        isLastAttempt = timeoutNanos == remainingNanos;
        long nodeTimeoutNanos = timeoutNanos - Math.min(timeoutNanos / 10, MAX_RESPONSE_MARGIN_NANOS);
        String url = failover.nextUrl(nowNanos);
        SingleUseBody content = new SingleUseBody(body);
        HttpRequest request = template.copy()
                .uri(URI.create(url + target.path()))
                .header(
                        "Muster-Timeout-Ms",
                        Long.toString(Math.max(1, TimeUnit.NANOSECONDS.toMillis(nodeTimeoutNanos))))
                .POST(content)
                .build();
        Future<?> timeout = transport.schedule(timeoutNanos, () -> next.abort(new HttpTimeoutException("timed out")));
        transport.send(next, request, (response, thrown) -> {
            timeout.cancel(false);
            if (response != null && ResponseOrigin.isReply(response, target)) {
                transport.recordSuccess(url);
                complete(response);
                return;
            }
            Failure.Classifier classifier =
                    new Failure.Classifier(target, url, Duration.ofNanos(System.nanoTime() - startNanos));
            onFailure(
                    url,
                    response != null
                            ? classifier.ofResponse(response)
                            : classifier.ofException(Objects.requireNonNull(thrown), !content.revoke()));
        });
    }

    // The codec is that of the reply type, and a Void or unexposed reply is null.
    @SuppressWarnings({"unchecked", "NullAway"})
    private void complete(Exchange.Response response) {
        transport.releaseCall(this);
        try {
            result.complete(
                    (response.status() == 204 && target.runsWorkflow())
                                    || target.json().replyShape() == ValueShape.Scalar.VOID
                            ? null
                            : (R) target.readReply(response.body()));
        } catch (UnserializableMessage e) {
            result.completeExceptionally(e);
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(target.undecodableReply("", e));
        }
    }

    private void onFailure(String url, Failure failure) {
        Failure.Kind kind = failure.kind();
        boolean wasStopped = isStopped();
        if (!wasStopped) {
            transport.recordFailure(url, failure);
        }
        if (kind == Failure.Kind.NOT_STARTED) {
            failover.recordFailure(url, kind);
            onNotStarted(failure, wasStopped);
            return;
        } else if (kind == Failure.Kind.PARKED) {
            lastParked = failure.exception();
        } else if (kind.isAmbiguous()) {
            lastAmbiguous = failure.exception();
        } else if (kind == Failure.Kind.NOT_EXPOSED) {
            lastNotExposed = failure.exception();
        }
        long delayNanos = failover.recordFailure(url, kind);
        long remainingNanos = deadlineNanos - System.nanoTime();
        // After an ambiguous attempt, the request is known to exist, and the node that exposes it may come back.
        if (wasStopped
                || kind.isFinal()
                || (kind.isAmbiguous() && key == null)
                || (failover.isExposedNowhere() && lastAmbiguous == null && lastParked == null)
                || remainingNanos < delayNanos + 2 * Failover.BACKOFF.minNanos()) {
            fail(failure);
        } else {
            Future<?> unused = transport.schedule(delayNanos, this::attempt);
        }
    }

    /** The attempt has used up its time, so the next one needs no growing backoff. */
    private void onNotStarted(Failure failure, boolean wasStopped) {
        if (wasStopped || isLastAttempt || deadlineNanos - System.nanoTime() < MAX_RESPONSE_MARGIN_NANOS) {
            fail(new Failure(Failure.Kind.FINAL_FOR_KEY, failure.exception()));
        } else {
            Future<?> unused = transport.schedule(Failover.BACKOFF.minNanos(), this::attempt);
        }
    }

    /** A failure that describes only the last attempt must not hide that an earlier one may have run. */
    private void fail(Failure last) {
        RuntimeException reported = last.exception();
        if (lastAmbiguous != null && last.kind() != Failure.Kind.FINAL_FOR_KEY) {
            reported = lastAmbiguous;
        } else if (lastParked != null && last.kind() != Failure.Kind.FINAL_FOR_KEY) {
            reported = reported instanceof EntityException typed && !target.readsWorkflow()
                    ? withUnknownOutcome(typed)
                    : lastParked;
        } else if (lastNotExposed != null && last.kind() == Failure.Kind.UNAVAILABLE) {
            reported = lastNotExposed;
        }
        if (!reported.equals(last.exception())) {
            reported.addSuppressed(last.exception());
        }
        transport.releaseCall(this);
        result.completeExceptionally(reported);
    }

    private static EntityException withUnknownOutcome(EntityException last) {
        return last.outcome() != RequestOutcome.NOT_APPLIED
                ? last
                : EntityException.of(
                        last.reason(),
                        RequestOutcome.UNKNOWN,
                        "The outcome is unknown, because the handler ran for an earlier attempt. The last attempt failed: "
                                + last.getMessage());
    }
}
