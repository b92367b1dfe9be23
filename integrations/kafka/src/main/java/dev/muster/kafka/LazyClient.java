package dev.muster.kafka;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka client that is created on first use, and again after a failed attempt. Creating one resolves host names and
 * may log in, so it can block or fail, and must not happen while a node starts. Thread safe.
 */
final class LazyClient<T> {
    private final Supplier<T> factory;
    private final Consumer<T> closer;
    private final AtomicReference<@Nullable T> client = new AtomicReference<>();
    private volatile boolean isClosed;

    LazyClient(Supplier<T> factory, Consumer<T> closer) {
        this.factory = factory;
        this.closer = closer;
    }

    synchronized T get() {
        T current = client.get();
        if (current == null && !isClosed) {
            current = factory.get();
            client.set(current);
        }
        if (current == null || isClosed) {
            close();
            throw new IllegalStateException("The Kafka client is closed, because the node is stopping");
        }
        return current;
    }

    /** Closes a client that has failed for good, unless another has already replaced it. */
    void discard(T failed) {
        if (client.compareAndSet(failed, null)) {
            closer.accept(failed);
        }
    }

    /** Does not wait for a client that is being created, which {@link #get} then closes. */
    void close() {
        isClosed = true;
        T current = client.getAndSet(null);
        if (current != null) {
            closer.accept(current);
        }
    }
}
