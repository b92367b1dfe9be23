package dev.muster.crdt.element;

import dev.muster.crdt.Element;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.Function;

/** Creates and caches the codecs that {@link Element#of} derives from classes. Thread safe. */
public final class DerivedElements {
    private static final ClassValue<Element<?>> CACHE = new ClassValue<>() {
        @Override
        protected Element<?> computeValue(Class<?> type) {
            return derive(type);
        }
    };

    /** A wrapper whose type marks a codec as derived. */
    private record DerivedDecoder<T>(Function<byte[], T> decode, boolean hasSeveralEncodings)
            implements Function<byte[], T> {
        @Override
        public T apply(byte[] bytes) {
            return decode.apply(bytes);
        }
    }

    private DerivedElements() {}

    /** Returns the codec for the class, deriving it on first use. */
    @SuppressWarnings("unchecked") // The cached codec was derived from this class.
    public static <T> Element<T> forClass(Class<T> type) {
        return (Element<T>) CACHE.get(type);
    }

    public static boolean isDerived(Element<?> element) {
        return element.decode() instanceof DerivedDecoder<?>;
    }

    /**
     * Returns whether equal values can have different stored encodings, because their class has its own equality, or has
     * dropped a component.
     */
    public static boolean hasSeveralEncodings(Element<?> element) {
        return element.decode() instanceof DerivedDecoder<?> decoder && decoder.hasSeveralEncodings();
    }

    /** Returns the stored encodings that this release decodes to {@code value}. */
    public static <T> List<byte[]> findStoredEncodings(
            T value, Element<T> element, Consumer<Consumer<byte[]>> forEachStored) {
        List<byte[]> matches = new ArrayList<>();
        forEachStored.accept(bytes -> {
            if (decodesTo(value, element, bytes)) {
                matches.add(bytes);
            }
        });
        return matches;
    }

    private static <T> boolean decodesTo(T value, Element<T> element, byte[] bytes) {
        try {
            return value.equals(element.decode().apply(bytes));
        } catch (RuntimeException unknownToThisRelease) {
            return false;
        }
    }

    private static <T> Element<T> derive(Class<T> type) {
        ElementFactory factory = ServiceLoader.load(ElementFactory.class, ElementFactory.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("Element.of(" + type.getSimpleName()
                        + ".class) needs dev.muster:muster-runtime, with its META-INF/services, on the class path"));
        Element<T> element = factory.create(type);
        return new Element<>(
                element.encode(), new DerivedDecoder<>(element.decode(), !factory.encodesEqualValuesAlike(type)));
    }
}
