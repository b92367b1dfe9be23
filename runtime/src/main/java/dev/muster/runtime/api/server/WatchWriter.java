package dev.muster.runtime.api.server;

import dev.muster.runtime.web.ServerSentEvent;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Passes the events of a watch to its connection. It requests the next event only when the socket has taken the
 * previous one, so a slow client gets the newest reply instead of a backlog.
 */
final class WatchWriter implements Flow.Subscriber<ServerSentEvent> {
    private final Connection connection;

    /** Used only on the connection's event loop, as is {@link #isCanceled}. */
    private Flow.@Nullable Subscription subscription;

    private boolean isCanceled;

    WatchWriter(Connection connection) {
        this.connection = connection;
    }

    @Override
    public void onSubscribe(Flow.Subscription newSubscription) {
        connection.execute(() -> {
            subscription = newSubscription;
            if (isCanceled) {
                newSubscription.cancel();
            } else {
                requestNext();
            }
        });
    }

    @Override
    public void onNext(ServerSentEvent event) {
        connection.execute(() -> connection.writeEvent(event.toWireFormat(), this::requestNext));
    }

    @Override
    public void onError(Throwable failure) {
        connection.execute(() -> connection.abort(failure));
    }

    @Override
    public void onComplete() {
        connection.execute(connection::endWatch);
    }

    void cancel() {
        isCanceled = true;
        if (subscription != null) {
            subscription.cancel();
        }
    }

    private void requestNext() {
        if (subscription != null && !isCanceled) {
            subscription.request(1);
        }
    }
}
