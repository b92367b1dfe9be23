package dev.muster.client;

import dev.muster.sharding.NotOwner;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one subscriber of a watch connected to some node, until it cancels or the watch fails for good. Connections
 * never overlap, and each one starts the next through an executor.
 */
final class Watch<R> implements Transport.Activity {
    private static final Logger LOG = LoggerFactory.getLogger(MusterClient.class);

    /** The backoff starts over only after a stream of this length, so that streams that end at once cannot spin. */
    private static final long STABLE_STREAM_NANOS = Duration.ofSeconds(5).toNanos();

    /** The second type makes a node refuse with a status and a problem, instead of the empty stream for browsers. */
    private static final String ACCEPT = "text/event-stream, application/problem+json";

    /** What a gateway returns for a wrong URL, but also while it has no route or shows a maintenance page. */
    private static final Set<Integer> GATEWAY_DETOURS = Set.of(302, 307, 404);

    private final Transport transport;
    private final Target target;
    private final String pathAndQuery;
    private final LatestReply<R> replies;

    private Failover failover;
    private boolean hasLoggedHeaderFailure;

    /** Whether any connection has delivered a reply, which proves that the URLs and the query are right. */
    private volatile boolean hasEverReplied;

    /** Since when every URL has refused the query as unknown; null if one has not. */
    private @Nullable Long exposedNowhereSinceNanos;

    private @Nullable Exchange exchange;
    private boolean isDisconnected;

    Watch(Transport transport, Target target, String queryJson, Flow.Subscriber<? super R> subscriber) {
        this.transport = transport;
        this.target = target;
        this.pathAndQuery = target.path() + "/watch?request=" + Target.escape(queryJson);
        this.failover = new Failover(transport.endpoints());
        this.replies = new LatestReply<>(target, subscriber, transport.workers(), this::disconnect);
    }

    void start() {
        if (transport.admitWatch(this)) {
            transport.workers().execute(this::connect);
        } else {
            stop();
        }
        replies.start();
    }

    @Override
    public void stop() {
        replies.fail(new NotOwner("the watch of " + target + " has ended: the client is closed"));
    }

    private void disconnect() {
        Exchange current;
        synchronized (this) {
            isDisconnected = true;
            current = exchange;
        }
        transport.releaseWatch(this);
        if (current != null) {
            current.abort(new IOException("the watch has ended"));
        }
    }

    private synchronized boolean begin(Exchange next) {
        exchange = next;
        return !isDisconnected;
    }

    private synchronized boolean isDisconnected() {
        return isDisconnected;
    }

    private void connect() {
        if (isDisconnected()) {
            return;
        }
        HttpRequest.Builder request;
        try {
            request = transport.newRequest(target);
        } catch (CallRefused refused) {
            if (!hasLoggedHeaderFailure) {
                LOG.warn("Failed to prepare the headers for the watch of {}; retrying", target, refused);
            }
            hasLoggedHeaderFailure = true;
            reconnectAfter(failover.nextBackoffNanos());
            return;
        }
        hasLoggedHeaderFailure = false;
        new Connection(failover.nextUrl(System.nanoTime())).open(request);
    }

    private void reconnectAfter(long delayNanos) {
        Future<?> unused = transport.schedule(delayNanos, this::connect);
    }

    /** Behind one URL there may be nodes of two releases, so a single round of refusals proves nothing. */
    private boolean staysExposedNowhere(long nowNanos) {
        if (!failover.isExposedNowhere()) {
            exposedNowhereSinceNanos = null;
            return false;
        }
        if (exposedNowhereSinceNanos == null) {
            exposedNowhereSinceNanos = nowNanos;
        }
        return nowNanos - exposedNowhereSinceNanos
                >= transport.settings().askTimeout().toNanos();
    }

    private final class Connection {
        private final String url;
        private final long startNanos = System.nanoTime();
        private final EventParser parser = new EventParser(transport.settings().maxResponseBytes(), this::onEvent);
        private final Exchange stream = new Exchange(transport.settings().maxResponseBytes(), this::onChunk);

        private volatile long deadlineNanos =
                startNanos + transport.settings().attemptTimeout().toNanos();
        private volatile boolean hasReplied;
        private volatile byte @Nullable [] failedEvent;

        private @Nullable Future<?> silenceCheck;
        private boolean isEnded;

        Connection(String url) {
            this.url = url;
        }

        void open(HttpRequest.Builder request) {
            if (begin(stream)) {
                request.uri(URI.create(url + pathAndQuery)).setHeader("Accept", ACCEPT);
                checkSilence();
                transport.send(stream, request.build(), this::onEnd);
            }
        }

        private void checkSilence() {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0) {
                stream.abort(new HttpTimeoutException("the connection is silent"));
                return;
            }
            synchronized (this) {
                if (!isEnded) {
                    // The first chunk moves the deadline closer if the idle timeout is the shorter one.
                    long idleNanos = transport.settings().watchIdleTimeout().toNanos();
                    silenceCheck = transport.schedule(Math.min(remainingNanos, idleNanos), this::checkSilence);
                }
            }
        }

        private synchronized void stopCheckingSilence() {
            isEnded = true;
            if (silenceCheck != null) {
                silenceCheck.cancel(false);
            }
        }

        private void onChunk(ByteBuffer chunk) throws IOException {
            deadlineNanos =
                    System.nanoTime() + transport.settings().watchIdleTimeout().toNanos();
            parser.read(chunk);
        }

        private void onEvent(String name, byte[] data) {
            if (name.isEmpty()) {
                if (!hasReplied) {
                    hasReplied = true;
                    hasEverReplied = true;
                    transport.recordSuccess(url);
                }
                replies.offer(data);
            } else if (name.equals("failed")) {
                failedEvent = data;
                stream.abort(new IOException("the watch has failed"));
            }
        }

        private void onEnd(Exchange.@Nullable Response response, @Nullable Throwable thrown) {
            stopCheckingSilence();
            if (isDisconnected()) {
                return;
            }
            Duration age = Duration.ofNanos(System.nanoTime() - startNanos);
            Failure failure = classify(new Failure.Classifier(target, url, age), response, thrown);
            transport.recordFailure(url, failure);
            if (hasReplied
                    && age.toNanos() > STABLE_STREAM_NANOS
                    && !failure.kind().isFinal()) {
                failover = new Failover(transport.endpoints());
                exposedNowhereSinceNanos = null;
                reconnectAfter(failover.nextBackoffNanos());
                return;
            }
            long delayNanos = failover.recordFailure(url, failure.kind());
            if (failure.kind().isFinal() || staysExposedNowhere(System.nanoTime())) {
                replies.fail(failure.exception());
            } else {
                reconnectAfter(delayNanos);
            }
        }

        private Failure classify(
                Failure.Classifier classifier, Exchange.@Nullable Response response, @Nullable Throwable thrown) {
            byte[] problem = failedEvent;
            if (problem != null) {
                return classifier.ofFailedEvent(problem);
            } else if (response == null) {
                return classifier.ofException(Objects.requireNonNull(thrown), hasReplied);
            } else if (response.isEventStream()) {
                // A stream without a reply is a refusal, so other URLs are preferred.
                return new Failure(
                        hasReplied ? Failure.Kind.UNCONFIRMED : Failure.Kind.UNAVAILABLE,
                        new NotOwner(url + " ended the watch of " + target));
            }
            Failure failure = classifier.ofWatchResponse(response);
            // A node reports the failures of the query in the stream, so no 5xx is about the query.
            boolean isServerError = response.status() >= 500 && failure.kind().isFinal();
            boolean isDetour = hasEverReplied
                    && GATEWAY_DETOURS.contains(response.status())
                    && failure.exception() instanceof CallRefused refused
                    && refused.problemType().isEmpty();
            return isServerError || isDetour ? new Failure(Failure.Kind.UNAVAILABLE, failure.exception()) : failure;
        }
    }
}
