package dev.muster.runtime.web;

import dev.muster.runtime.memory.UnsentResponses;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the bytes of events while they are being written. All clients that are receiving the same large event share one
 * copy, which is charged to the memory budget once. Thread safe.
 */
final class EventBytes {
    /** The budget does not charge for an event this small, and encoding it again costs less than looking it up. */
    private static final int MAX_UNSHARED_CHARS = 1 << 10;

    private final Supplier<UnsentResponses> unsent;
    private final Map<Key, Shared> sharedByKey = new ConcurrentHashMap<>();

    /** One client's use of the bytes of an event. */
    interface Lease {
        byte[] bytes();

        /** Reports that the client has read a part, which keeps the event from being dropped to make room. */
        default void onProgress() {}

        default void release() {}
    }

    EventBytes(Supplier<UnsentResponses> unsent) {
        this.unsent = unsent;
    }

    /**
     * Returns the bytes of an event.
     *
     * @param onEvicted must release the lease soon, because its memory is needed. It runs under a lock
     */
    Lease lease(ServerSentEvent event, Runnable onEvicted) {
        String data = event.data();
        if (data == null || data.length() <= MAX_UNSHARED_CHARS) {
            byte[] bytes = encode(event);
            return () -> bytes;
        }
        Key key = new Key(event);
        Shared shared = Objects.requireNonNull(sharedByKey.compute(key, (unused, present) -> {
            Shared joined = present == null || present.isEvicted ? new Shared() : present;
            joined.holders.add(onEvicted);
            return joined;
        }));
        SharedLease lease = new SharedLease(key, shared, onEvicted);
        try {
            shared.encodeOnce(event);
        } catch (RuntimeException | Error e) {
            lease.release();
            throw e;
        }
        return lease;
    }

    private static byte[] encode(ServerSentEvent event) {
        return event.toWireFormat().getBytes(StandardCharsets.UTF_8);
    }

    /** Compares the data by identity, because comparing its text would cost as much as encoding it. */
    private record Key(ServerSentEvent event) {
        @Override
        @SuppressWarnings("ReferenceEquality")
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && key.event.data() == event.data() && key.event.equals(event);
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(event.data());
        }
    }

    private final class Shared {
        final Set<Runnable> holders = ConcurrentHashMap.newKeySet();
        volatile byte @Nullable [] bytes;
        volatile UnsentResponses.Charge charge = UnsentResponses.Charge.NONE;
        volatile boolean isEvicted;

        synchronized void encodeOnce(ServerSentEvent event) {
            if (bytes == null) {
                byte[] encoded = encode(event);
                bytes = encoded;
                charge = unsent.get().charge(null, encoded.length, this::evict);
            }
        }

        private void evict() {
            isEvicted = true;
            holders.forEach(Runnable::run);
        }
    }

    private final class SharedLease implements Lease {
        private final Key key;
        private final Shared shared;
        private final Runnable holder;

        SharedLease(Key key, Shared shared, Runnable holder) {
            this.key = key;
            this.shared = shared;
            this.holder = holder;
        }

        @Override
        public byte[] bytes() {
            return Objects.requireNonNull(shared.bytes);
        }

        @Override
        public void onProgress() {
            shared.charge.onProgress();
        }

        @Override
        public void release() {
            shared.holders.remove(holder);
            Shared current = sharedByKey.computeIfPresent(
                    key, (unused, present) -> present.equals(shared) && shared.holders.isEmpty() ? null : present);
            if (!shared.equals(current) && shared.holders.isEmpty()) {
                shared.charge.release();
            }
        }
    }
}
