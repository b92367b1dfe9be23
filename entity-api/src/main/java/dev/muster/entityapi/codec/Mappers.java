package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson mappers for the classes of one class loader. A mapper caches every class that it has seen, so a static
 * one would keep an application's loader alive after a restart or a redeployment. An instance is strongly reachable
 * only from the classes of its loader and from their codecs, and is collected with them. Thread safe.
 */
public final class Mappers {
    private static final Map<@Nullable ClassLoader, WeakReference<Mappers>> BY_LOADER = new WeakHashMap<>();

    private static final ClassValue<Mappers> BY_CLASS = new ClassValue<>() {
        @Override
        protected Mappers computeValue(Class<?> type) {
            return ofLoader(type.getClassLoader());
        }
    };

    private final ObjectMapper wire = WireCodec.createMapper().registerModule(new ConversionModule());
    private final Map<SimpleModule, ObjectMapper> variants = new ConcurrentHashMap<>();

    private final @Nullable ClassLoader loader;
    /** Loaded without a lock, because providers are user code that may initialize other classes. */
    private volatile @Nullable DeclaredConversions declarations;

    private Mappers(@Nullable ClassLoader loader) {
        this.loader = loader;
    }

    /**
     * Returns the declarations that apply to a class: those that its own loader finds, or Muster's loader if that sees
     * the class. The result depends on nothing but the class, so every codec treats the class alike.
     *
     * @throws IllegalArgumentException if the declarations are invalid
     */
    public static DeclaredConversions declarationsFor(Class<?> type) {
        Mappers mappers = BY_CLASS.get(
                isSameOrAncestor(type.getClassLoader(), Mappers.class.getClassLoader()) ? Mappers.class : type);
        DeclaredConversions known = mappers.declarations;
        if (known == null) {
            known = DeclaredConversions.load(mappers.loader);
            mappers.declarations = known;
        }
        return known;
    }

    /** Returns the mappers of the innermost loader among those of a type and its type arguments. */
    static Mappers of(JavaType type) {
        return BY_CLASS.get(innermostClass(type, Mappers.class));
    }

    /**
     * Returns the mappers for a value whose declared type is unknown. A value of the JDK or of Muster, such as a list,
     * may contain the application's classes, so it gets the mappers of the context class loader.
     */
    static Mappers ofValue(@Nullable Object value) {
        ClassLoader own = Mappers.class.getClassLoader();
        if (value != null && !isSameOrAncestor(value.getClass().getClassLoader(), own)) {
            return BY_CLASS.get(value.getClass());
        }
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        return isSameOrAncestor(context, own) ? BY_CLASS.get(Mappers.class) : ofLoader(context);
    }

    /** Returns the mapper for the format of {@link WireCodec}. */
    ObjectMapper wire() {
        return wire;
    }

    /** Returns a copy of {@link #wire} with an additional module, which must be a constant. */
    ObjectMapper withModule(SimpleModule module) {
        return variants.computeIfAbsent(module, key -> wire.copy().registerModule(key));
    }

    private static Mappers ofLoader(@Nullable ClassLoader loader) {
        ClassLoader own = Mappers.class.getClassLoader();
        ClassLoader key = isSameOrAncestor(loader, own) ? own : loader;
        synchronized (BY_LOADER) {
            WeakReference<Mappers> known = BY_LOADER.get(key);
            Mappers mappers = known == null ? null : known.get();
            if (mappers == null) {
                mappers = new Mappers(key);
                BY_LOADER.put(key, new WeakReference<>(mappers));
            }
            return mappers;
        }
    }

    private static Class<?> innermostClass(JavaType type, Class<?> innermostSoFar) {
        Class<?> raw = type.getRawClass();
        Class<?> innermost =
                isSameOrAncestor(raw.getClassLoader(), innermostSoFar.getClassLoader()) ? innermostSoFar : raw;
        if (type.isArrayType()) {
            return innermostClass(type.getContentType(), innermost);
        }
        for (JavaType argument : type.getBindings().getTypeParameters()) {
            innermost = innermostClass(argument, innermost);
        }
        return innermost;
    }

    private static boolean isSameOrAncestor(@Nullable ClassLoader candidate, @Nullable ClassLoader loader) {
        for (ClassLoader current = loader; current != null; current = current.getParent()) {
            if (current.equals(candidate)) {
                return true;
            }
        }
        return candidate == null;
    }
}
