package dev.muster.crdt.element;

import dev.muster.crdt.Element;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Creates and caches the codecs that {@link Element#of} derives from classes. Thread safe. */
public final class DerivedElements {
    private static final ClassValue<Element<?>> CACHE = new ClassValue<>() {
        @Override
        protected Element<?> computeValue(Class<?> type) {
            return derive(type);
        }
    };

    /** A wrapper whose type marks a codec as derived. */
    private record DerivedDecoder<T>(
            Function<byte[], T> decode, Element<T> forRegisters, boolean hasOwnEquality, Predicate<byte[]> aliasTest)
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

    /** Returns the codec that a register uses in place of the given one. */
    public static <T> Element<T> forRegisters(Element<T> element) {
        return element.decode() instanceof DerivedDecoder<T> decoder ? decoder.forRegisters() : element;
    }

    /** See {@link ElementFactory#hasOwnEquality}. */
    public static boolean hasOwnEquality(Element<?> element) {
        return element.decode() instanceof DerivedDecoder<?> decoder && decoder.hasOwnEquality();
    }

    /** See {@link ElementFactory#createAliasTest}. */
    public static boolean mayHaveAliases(Element<?> element, byte[] greatestElement) {
        return element.decode() instanceof DerivedDecoder<?> decoder
                && decoder.aliasTest().test(greatestElement);
    }

    /** Returns the stored encodings that this release decodes to {@code value}. */
    public static <T> List<byte[]> findStoredEncodings(
            T value, Element<T> element, Consumer<Consumer<byte[]>> forEachStored) {
        byte[] own = element.encode().apply(value);
        // A bean without equals, or a record with an array, does not equal its copy.
        Predicate<T> isSame = decodesTo(value::equals, element, own)
                ? value::equals
                : other -> Arrays.equals(own, element.encode().apply(other));
        List<byte[]> matches = new ArrayList<>();
        forEachStored.accept(bytes -> {
            if (decodesTo(isSame, element, bytes)) {
                matches.add(bytes);
            }
        });
        return matches;
    }

    private static <T> boolean decodesTo(Predicate<T> isSame, Element<T> element, byte[] bytes) {
        try {
            return isSame.test(element.decode().apply(bytes));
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
                element.encode(),
                new DerivedDecoder<>(
                        element.decode(),
                        factory.createForRegisters(type),
                        factory.hasOwnEquality(type),
                        factory.createAliasTest(type)));
    }
}
