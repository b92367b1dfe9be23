package dev.muster.runtime.web;

import dev.muster.membership.marker.GuardedBy;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes a value once for each object, and keeps it for as long as that object is reachable. Objects are compared by
 * identity, and a value must not refer to its object. Thread safe.
 */
final class WeakIdentityCache<V> {
    private final Map<Entry<V>, Entry<V>> entries = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    V get(Object key, Function<Object, V> compute) {
        for (Reference<?> stale = collected.poll(); stale != null; stale = collected.poll()) {
            entries.remove((Entry<?>) stale);
        }
        return entries.computeIfAbsent(new Entry<>(key, collected), Function.identity())
                .getOrCompute(key, compute);
    }

    private static final class Entry<V> extends WeakReference<Object> {
        private final int hash;

        @GuardedBy("this")
        private @Nullable V value;

        Entry(Object key, ReferenceQueue<Object> collected) {
            super(key, collected);
            this.hash = System.identityHashCode(key);
        }

        /** Locks only this entry, so that a slow computation does not delay other keys. */
        synchronized V getOrCompute(Object key, Function<Object, V> compute) {
            if (value == null) {
                value = compute.apply(key);
            }
            return value;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            Object key = get();
            return this == other || (key != null && other instanceof Entry<?> entry && entry.refersTo(key));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
