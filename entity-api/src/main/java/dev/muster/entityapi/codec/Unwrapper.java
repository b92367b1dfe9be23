package dev.muster.entityapi.codec;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the collection inside the wrappers of {@link Collections}, which reveal it only to a serialization stream.
 * Nothing is stored or read, and the stream never reaches an element. Reusable, but not thread safe.
 */
final class Unwrapper extends ObjectOutputStream {
    private static final ClassValue<Boolean> IS_WRAPPER = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.getName()
                    .matches("java\\.util\\.Collections\\$(Unmodifiable|Synchronized|Checked|.*SetFromMap|AsLIFO).*");
        }
    };

    private final List<Object> layers = new ArrayList<>();

    private Unwrapper() throws IOException {
        super(OutputStream.nullOutputStream());
        enableReplaceObject(true);
    }

    static Unwrapper create() {
        try {
            return new Unwrapper();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    static boolean isWrapper(Object value) {
        return IS_WRAPPER.get(value.getClass());
    }

    /** Also recognizes the serial proxy that {@link #unwrap} returns in place of an {@code EnumSet}. */
    static boolean isEnumCollection(Object value) {
        return value instanceof EnumSet<?>
                || value instanceof EnumMap<?, ?>
                || value.getClass().getName().startsWith("java.util.EnumSet$");
    }

    /** Returns the innermost collection or its serial proxy, or the wrapper itself if it reveals nothing. */
    Object unwrap(Object wrapper) {
        List<Object> inner = listInnerLayers(wrapper);
        return inner.isEmpty() ? wrapper : inner.get(inner.size() - 1);
    }

    /** Returns what a wrapper wraps, from the outside in. */
    List<Object> listInnerLayers(Object wrapper) {
        layers.clear();
        try {
            reset();
            writeObject(wrapper);
        } catch (IOException unknown) {
            return List.of();
        }
        return layers.isEmpty() ? List.of() : List.copyOf(layers.subList(1, layers.size()));
    }

    @Override
    protected @Nullable Object replaceObject(Object part) {
        if (layers.isEmpty() || isWrapper(layers.get(layers.size() - 1))) {
            layers.add(part);
            return isWrapper(part) ? part : null;
        }
        return null; // It is another field of a wrapper, such as its lock.
    }
}
