package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.util.LookupCache;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A cache for Jackson's type factory that keeps no class loader alive, because it stores each resolved type on its
 * class. Types with arguments can span several loaders, and are not cached. Thread safe.
 */
final class TypeCache implements LookupCache<Object, JavaType> {
    private final ClassValue<AtomicReference<@Nullable JavaType>> types = new ClassValue<>() {
        @Override
        protected AtomicReference<@Nullable JavaType> computeValue(Class<?> type) {
            return new AtomicReference<>();
        }
    };

    @Override
    public @Nullable JavaType get(Object key) {
        return key instanceof Class<?> type ? types.get(type).get() : null;
    }

    @Override
    public @Nullable JavaType put(Object key, JavaType value) {
        return key instanceof Class<?> type ? types.get(type).getAndSet(value) : null;
    }

    @Override
    public @Nullable JavaType putIfAbsent(Object key, JavaType value) {
        return key instanceof Class<?> type ? types.get(type).compareAndExchange(null, value) : null;
    }

    /** Returns 0, because the entries belong to their classes. */
    @Override
    public int size() {
        return 0;
    }

    @Override
    public void clear() {}
}
