package dev.muster.client;

import dev.muster.sharding.NotOwner;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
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

    private final Transport transport;
    private final Target target;
    private final String pathAndQuery;
    private final LatestReply<R> replies;

    private Failover failover;
    private boolean hasLoggedHeaderFailure;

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

    private final class Connection {
        private final String url;
        private final long startNanos = System.nanoTime();
        private final EventParser parser = new EventParser(transport.settings().maxResponseBytes(), this::onEvent);
        private final Exchange stream = new Exchange(transport.settings().maxResponseBytes(), this::onChunk);

        private volatile long deadlineNanos =
                startNanos + transport.settings().attemptTimeout().toNanos();
        private volatile boolean hasStreamed;
        private volatile byte @Nullable [] failedEvent;

        private @Nullable Future<?> silenceCheck;
        private boolean isEnded;

        Connection(String url) {
            this.url = url;
        }

        void open(HttpRequest.Builder request) {
            if (begin(stream)) {
                request.uri(URI.create(url + pathAndQuery)).setHeader("Accept", "text/event-stream");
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
            if (!hasStreamed) {
                hasStreamed = true;
                transport.recordSuccess(url);
            }
            parser.read(chunk);
        }

        private void onEvent(String name, byte[] data) {
            if (name.isEmpty()) {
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
            if (hasStreamed
                    && age.toNanos() > STABLE_STREAM_NANOS
                    && !failure.kind().isFinal()) {
                failover = new Failover(transport.endpoints());
                reconnectAfter(failover.nextBackoffNanos());
                return;
            }
            long delayNanos = failover.recordFailure(url, failure.kind());
            if (failure.kind().isFinal() || failover.isExposedNowhere()) {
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
                return classifier.ofException(Objects.requireNonNull(thrown), hasStreamed);
            } else if (response.isEventStream()) {
                return new Failure(Failure.Kind.UNCONFIRMED, new NotOwner(url + " ended the watch of " + target));
            }
            return classifier.ofWatchResponse(response);
        }
    }
}
