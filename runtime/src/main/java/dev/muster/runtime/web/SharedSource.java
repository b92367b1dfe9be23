package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.crdt.element.EndListener;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The one subscription to replicated data that all streams of that data on this node share. It exists while any of them
 * is open. All streams get the same elements, so each is built and encoded once. Thread safe.
 *
 * @param <T> what the subscription delivers
 */
abstract class SharedSource<T> implements Consumer<T>, EndListener {
    /** The minimum time between two elements, so that a burst of changes does not send every client one per change. */
    static final Duration INTERVAL = Duration.ofMillis(250);

    private static final Map<Key, SharedSource<?>> OPEN = new ConcurrentHashMap<>();

    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

    /** Guarded by this source's entry in {@link #OPEN}. */
    private @Nullable Subscription subscription;

    private volatile boolean isEnded;
    private volatile @Nullable Exception failure;

    /** Streams with equal keys share a source. */
    interface Key {
        SharedSource<?> newSource();
    }

    /** The key of a source that reports who has left a room. */
    interface RoomKey extends Key {
        Key withGrace(Duration period);
    }

    /** A value for a client, and the version that the client has once it has received it. */
    record Element(long version, Object value) {}

    /** Subscribes this object to the data, with {@link #INTERVAL}. */
    abstract Subscription subscribe();

    /** Takes in a change, and returns whether clients may have something new to receive. Calls are serial. */
    abstract boolean update(T change);

    /**
     * Returns what a client should receive next, or null if there is nothing yet.
     *
     * @param version that of the client's last element, or 0
     * @param ownSession the presence session of the client's stream, if it has one
     */
    abstract @Nullable Element next(long version, Presence.@Nullable Entry ownSession);

    /** Returns the key's source, which runs the listener after each change. The listener must not throw. */
    static SharedSource<?> addListener(Key key, Runnable listener) {
        return OPEN.compute(key, (unused, open) -> {
            SharedSource<?> source = open;
            if (source == null || source.isEnded) {
                source = key.newSource();
                source.subscription = source.subscribe();
            }
            source.listeners.add(listener);
            return source;
        });
    }

    void removeListener(Key key, Runnable listener) {
        OPEN.compute(key, (unused, open) -> {
            listeners.remove(listener);
            if (!listeners.isEmpty()) {
                return open;
            }
            Objects.requireNonNull(subscription).close();
            return equals(open) ? null : open;
        });
    }

    @Override
    public void accept(T change) {
        if (update(change)) {
            listeners.forEach(Runnable::run);
        }
    }

    @Override
    public void onEnd(@Nullable Exception cause) {
        failure = cause;
        isEnded = true;
        listeners.forEach(Runnable::run);
    }

    boolean isEnded() {
        return isEnded;
    }

    /** Returns why the source has ended, or null if its node has stopped. */
    @Nullable
    Exception failure() {
        return failure;
    }
}
