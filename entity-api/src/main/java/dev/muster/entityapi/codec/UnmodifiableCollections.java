package dev.muster.entityapi.codec;

import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.RandomAccess;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes decoded collections unmodifiable. {@code Map.copyOf} and {@code Set.copyOf} would lose their order and refuse
 * nulls. The wrappers of {@link Collections} may hide anything, so each later write would have to look inside them.
 */
final class UnmodifiableCollections {
    private static final Pattern KNOWN_NAMES = Pattern.compile(
            "(java\\.util|kotlin\\.collections|com\\.google\\.common\\.collect)\\..*(Immutable|Unmodifiable|Empty|Singleton).*");
    private static final ClassValue<Boolean> IS_KNOWN = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.getEnclosingClass() == UnmodifiableCollections.class
                    || KNOWN_NAMES.matcher(type.getName()).matches();
        }
    };

    private UnmodifiableCollections() {}

    /** Returns whether a collection is certainly unmodifiable. The name of an application's class proves nothing. */
    static boolean contains(@Nullable Object collection) {
        return collection != null && IS_KNOWN.get(collection.getClass());
    }

    /** Takes over a collection or a map that the decoder has created. Returns any other value itself. */
    static @Nullable Object of(@Nullable Object decoded) {
        if (decoded instanceof List<?> list) {
            return new UnmodifiableArrayList<>(list);
        } else if (decoded instanceof NavigableSet<?> set) {
            return Collections.unmodifiableNavigableSet(set);
        } else if (decoded instanceof NavigableMap<?, ?> map) {
            return Collections.unmodifiableNavigableMap(map);
        } else if (decoded instanceof Set<?> set) {
            return new UnmodifiableHashSet<>(set);
        }
        return decoded instanceof Map<?, ?> map ? new UnmodifiableHashMap<>(map) : decoded;
    }

    private static UnsupportedOperationException refusal() {
        return new UnsupportedOperationException(
                "the collection was unmodifiable when its state was stored; copy it, or"
                        + " declare it as an ArrayList, a HashSet or a HashMap");
    }

    static final class UnmodifiableArrayList<E> extends AbstractList<E> implements RandomAccess {
        private final List<E> elements;

        private UnmodifiableArrayList(List<E> elements) {
            this.elements = elements;
        }

        @Override
        public E get(int index) {
            return elements.get(index);
        }

        @Override
        public int size() {
            return elements.size();
        }

        @Override
        public Object[] toArray() {
            return elements.toArray();
        }

        @Override
        public void add(int index, E element) {
            throw refusal();
        }

        @Override
        public E set(int index, E element) {
            throw refusal();
        }

        @Override
        public E remove(int index) {
            throw refusal();
        }

        @Override
        public void clear() {
            throw refusal();
        }
    }

    static final class UnmodifiableHashSet<E> extends AbstractSet<E> {
        private final Set<E> elements;

        private UnmodifiableHashSet(Set<E> elements) {
            this.elements = Collections.unmodifiableSet(elements);
        }

        @Override
        public Iterator<E> iterator() {
            return elements.iterator();
        }

        @Override
        public boolean contains(@Nullable Object element) {
            return elements.contains(element);
        }

        @Override
        public Object[] toArray() {
            return elements.toArray();
        }

        @Override
        public boolean add(E element) {
            throw refusal();
        }

        @Override
        public boolean remove(@Nullable Object element) {
            throw refusal();
        }

        @Override
        public int size() {
            return elements.size();
        }
    }

    static final class UnmodifiableHashMap<K, V> extends AbstractMap<K, V> {
        private final Map<K, V> entries;

        private UnmodifiableHashMap(Map<K, V> entries) {
            this.entries = Collections.unmodifiableMap(entries);
        }

        @Override
        public Set<Map.Entry<K, V>> entrySet() {
            return entries.entrySet();
        }

        @Override
        public Set<K> keySet() {
            return entries.keySet();
        }

        @Override
        public Collection<V> values() {
            return entries.values();
        }

        @Override
        public @Nullable V get(@Nullable Object key) {
            return entries.get(key);
        }

        @Override
        public boolean containsKey(@Nullable Object key) {
            return entries.containsKey(key);
        }

        @Override
        public V put(K key, V value) {
            throw refusal();
        }

        @Override
        public V remove(@Nullable Object key) {
            throw refusal();
        }
    }
}
