package dev.muster.client;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A request body that can be transmitted only once. A node runs nothing until it has the whole body, which is never
 * empty, so this gives two guarantees that do not depend on the version or the settings of the HTTP client:
 *
 * <ul>
 *   <li>The HTTP client cannot repeat a request, as it would with {@code jdk.httpclient.enableAllMethodRetry}.
 *   <li>An attempt whose body was revoked had no effect, whatever exception it ended with.
 * </ul>
 */
final class SingleUseBody implements HttpRequest.BodyPublisher {
    private final HttpRequest.BodyPublisher content;
    private final AtomicBoolean isAvailable = new AtomicBoolean(true);

    SingleUseBody(byte[] json) {
        this.content = HttpRequest.BodyPublishers.ofByteArray(json);
    }

    /** Prevents the transmission, and returns true, unless it has already begun. Call it only once. */
    boolean revoke() {
        return isAvailable.getAndSet(false);
    }

    @Override
    public long contentLength() {
        return content.contentLength();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
        if (isAvailable.getAndSet(false)) {
            content.subscribe(subscriber);
        } else {
            subscriber.onSubscribe(new Flow.Subscription() {
                @Override
                public void request(long count) {}

                @Override
                public void cancel() {}
            });
            subscriber.onError(new IOException("the HTTP client tried to send the request again"));
        }
    }
}
