package dev.muster.crdt.keyspace;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map that holds its values weakly, so an entry disappears when its value is garbage collected. Thread safe; lookups
 * take no lock.
 */
public final class WeakValueMap<K, V> {
    private final Map<K, Entry<K, V>> entries = new ConcurrentHashMap<>();

    /** The entries whose values have been garbage collected. */
    private final ReferenceQueue<V> clearedEntries = new ReferenceQueue<>();

    private static final class Entry<K, V> extends WeakReference<V> {
        private final K key;

        Entry(K key, V value, ReferenceQueue<V> clearedEntries) {
            super(value, clearedEntries);
            this.key = key;
        }
    }

    /** Returns the value, or null if there is none or it has been garbage collected. */
    @Nullable
    public V get(K key) {
        Entry<K, V> entry = entries.get(key);
        return entry == null ? null : entry.get();
    }

    public synchronized V computeIfAbsent(K key, Function<? super K, ? extends V> factory) {
        V found = get(key);
        if (found != null) {
            return found;
        }
        for (Reference<? extends V> cleared = clearedEntries.poll(); cleared != null; cleared = clearedEntries.poll()) {
            entries.remove(((Entry<?, ?>) cleared).key, cleared);
        }
        V created = factory.apply(key);
        entries.put(key, new Entry<>(key, created, clearedEntries));
        return created;
    }

    public void forEach(Consumer<? super V> visitor) {
        entries.values().forEach(entry -> {
            V value = entry.get();
            if (value != null) {
                visitor.accept(value);
            }
        });
    }
}
