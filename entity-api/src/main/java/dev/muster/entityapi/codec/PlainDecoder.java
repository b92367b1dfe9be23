package dev.muster.entityapi.codec;

import static dev.muster.entityapi.codec.CborCursor.require;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.muster.entityapi.codec.CborCursor.Unusual;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.entityapi.schema.ValueShape;
import java.lang.reflect.Constructor;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decodes plain records without Jackson, whose parser and context cost more than a small value does. Thread safe.
 *
 * <p>It accepts only the layout that this release's encoder writes for the type: every component, in order, in the
 * usual form of its declared class. It gives up on everything else, such as data of another release or
 * malformed bytes. Jackson then decodes the value from the start, so all rules and error messages are in {@link
 * RecordDeserializer}. Giving up has no effect, because no code of the application runs here.
 */
final class PlainDecoder {
    /** The result for bytes that need Jackson's decoder. */
    static final Object UNDECODED = new Object();

    private static final int MAX_RESERVED_ELEMENTS = 1024;
    private static final int UUID_BYTES = 16;
    private static final byte[] TYPE_KEY = encodeKey(ValueShape.Union.TYPE_PROPERTY);

    private static final int UNMODIFIABLE_MARK = 0xc0 + CollectionNotes.UNMODIFIABLE_TAG;
    private static final byte[] PRESENCE_MARK = {(byte) 0xd9, PresenceMarks.TAG >> Byte.SIZE, (byte) PresenceMarks.TAG};
    private static final Reader UNSUPPORTED = (in, depth) -> {
        throw new Unusual();
    };

    private static final Map<Class<?>, Reader> PRIMITIVES = Map.of(
            boolean.class, (in, depth) -> readBoolean(in),
            int.class, (in, depth) -> readInt(in),
            long.class, (in, depth) -> in.readLong(),
            float.class, (in, depth) -> readFloat(in),
            double.class, (in, depth) -> readDouble(in));

    private static final Map<Class<?>, Reader> SCALARS = Map.of(
            Boolean.class, (in, depth) -> readBoolean(in),
            Integer.class, (in, depth) -> readInt(in),
            Long.class, (in, depth) -> in.readLong(),
            Float.class, (in, depth) -> readFloat(in),
            Double.class, (in, depth) -> readDouble(in),
            String.class, (in, depth) -> in.readText(),
            byte[].class, (in, depth) -> in.readBinary(),
            UUID.class, (in, depth) -> readUuid(in),
            BigDecimal.class, (in, depth) -> readDecimal(in));

    /** The readers of components. A record can contain itself. After construction, only {@link #ofLeaf} adds any. */
    private final Map<JavaType, Reader> records = new HashMap<>();

    private final boolean keepsUnmodifiable;
    private final Reader root;

    @FunctionalInterface
    private interface Reader {
        @Nullable
        Object read(CborCursor in, int depth);
    }

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Property(byte[] key, Reader value, byte @Nullable [] expendableNote) {}

    PlainDecoder(JavaType type, boolean keepsUnmodifiable) {
        this.keepsUnmodifiable = keepsUnmodifiable;
        this.root = of(type);
    }

    /** Returns what Jackson would return without reporting anything to {@link Decoded}, or else {@link #UNDECODED}. */
    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    @Nullable
    Object tryDecode(Cbor encoded) {
        if (root == UNSUPPORTED || encoded.size() > WireCodec.MAX_VALUE_BYTES) {
            return UNDECODED;
        }
        try {
            CborCursor in = new CborCursor(encoded.bytes());
            Object value = root.read(in, 0);
            return in.isAtEnd() ? value : UNDECODED;
        } catch (Unusual unusual) {
            return UNDECODED;
        }
    }

    private Reader of(JavaType type) {
        Class<?> raw = type.getRawClass();
        if (Converters.find(type) != null) {
            return UNSUPPORTED;
        } else if (raw.isPrimitive()) {
            return PRIMITIVES.getOrDefault(raw, UNSUPPORTED);
        } else if (raw == Void.class) {
            return (in, depth) -> {
                in.skip(CborCursor.NULL);
                return null;
            };
        } else if (raw == Optional.class && !WireCodec.isOptional(type.containedTypeOrUnknown(0))) {
            return around(
                    of(type.containedTypeOrUnknown(0)),
                    content -> (in, depth) -> Optional.ofNullable(content.read(in, depth)));
        }
        return around(ofNonNull(type), present -> (in, depth) -> {
            require(depth < PlainValues.MAX_DEPTH);
            return in.trySkip(CborCursor.NULL) ? null : present.read(in, depth + 1);
        });
    }

    private Reader ofNonNull(JavaType type) {
        Class<?> raw = type.getRawClass();
        Reader scalar = SCALARS.get(raw);
        if (scalar != null) {
            return scalar;
        } else if (TextValueCodecs.supportedTypes().contains(raw)) {
            return ofText(TextValueCodecs.uncheckedParserOf(raw));
        } else if (raw.isEnum()) {
            return ofEnum(raw);
        } else if (raw == List.class || raw == Collection.class) {
            return around(of(type.getContentType()), element -> ofCollection(ArrayList::new, element));
        } else if (raw == Set.class && PlainValues.isKey(type.getContentType().getRawClass())) {
            return around(of(type.getContentType()), element -> ofCollection(size -> new LinkedHashSet<>(), element));
        } else if (raw == Map.class && type.getKeyType().hasRawClass(String.class)) {
            return around(of(type.getContentType()), PlainDecoder::ofMap);
        } else if (WireNames.isSealedHierarchy(raw)) {
            return raw.getTypeParameters().length > 0 ? UNSUPPORTED : ofSealed(raw);
        }
        return around(ofComponents(type), components -> (in, depth) -> {
            in.skip(CborCursor.BEGIN_MAP);
            return components.read(in, depth);
        });
    }

    /** A type with an unsupported part is left to Jackson at once, instead of after reading the parts before it. */
    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    private static Reader around(Reader part, Function<Reader, Reader> whole) {
        return part == UNSUPPORTED ? UNSUPPORTED : whole.apply(part);
    }

    private static Reader ofText(Function<String, ?> parser) {
        return (in, depth) -> {
            String text = in.readText();
            try {
                return parser.apply(text);
            } catch (RuntimeException malformed) {
                throw new Unusual();
            }
        };
    }

    private static Reader ofEnum(Class<?> type) {
        if (!PlainValues.isKey(type)) {
            return UNSUPPORTED;
        }
        Map<String, Object> constants = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            constants.put(((Enum<?>) constant).name(), constant);
        }
        return (in, depth) -> {
            Object constant = constants.get(in.readText());
            require(constant != null);
            return constant;
        };
    }

    private static Reader ofCollection(IntFunction<Collection<@Nullable Object>> factory, Reader element) {
        return (in, depth) -> {
            int size = in.readLength(CborCursor.ARRAY);
            Collection<@Nullable Object> elements = factory.apply(Math.min(size, MAX_RESERVED_ELEMENTS));
            for (int index = 0; index < size; index++) {
                elements.add(element.read(in, depth));
            }
            return elements;
        };
    }

    private static Reader ofMap(Reader value) {
        return (in, depth) -> {
            in.skip(CborCursor.BEGIN_MAP);
            Map<String, @Nullable Object> map = new LinkedHashMap<>();
            while (!in.trySkip(CborCursor.END_MAP)) {
                String key = in.readText();
                require(key.length() <= PlainValues.MAX_KEY_CHARS);
                map.put(key, value.read(in, depth));
            }
            return map;
        };
    }

    /** A member is inspected on first use, because there may be hundreds, and some may need an optional library. */
    private Reader ofSealed(Class<?> type) {
        Map<String, Class<?>> leaves = new HashMap<>();
        for (Class<?> leaf : WireNames.leafSubtypes(type)) {
            if (leaves.put(WireNames.nameOf(leaf), leaf) != null) {
                return UNSUPPORTED;
            }
        }
        Map<Class<?>, Reader> used = new ConcurrentHashMap<>();
        Function<Class<?>, Reader> inspect = this::ofLeaf;
        return (in, depth) -> {
            in.skip(CborCursor.BEGIN_MAP);
            require(in.trySkip(TYPE_KEY));
            Class<?> leaf = leaves.get(in.readText());
            return (leaf == null ? UNSUPPORTED : used.computeIfAbsent(leaf, inspect)).read(in, depth);
        };
    }

    private synchronized Reader ofLeaf(Class<?> leaf) {
        try {
            JavaType type = WireCodec.typeFactory().constructType(leaf);
            return Converters.find(type) == null ? ofComponents(type) : UNSUPPORTED;
        } catch (RuntimeException | Error failure) {
            records.clear(); // Some are incomplete.
            throw failure;
        }
    }

    /** Returns the reader of a record's components, and of the end of its map. */
    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    private Reader ofComponents(JavaType type) {
        Reader known = records.get(type);
        if (known != null) {
            return known;
        }
        // A generic record could contain ever larger types of itself.
        if ((type.hasGenericTypes() && !records.isEmpty()) || !PlainValues.isPlainRecord(type)) {
            return UNSUPPORTED;
        }
        Constructor<?> constructor = RecordDeserializer.findCanonicalConstructor(type.getRawClass());
        List<Property> properties = new ArrayList<>();
        Reader reader = (in, depth) -> readRecord(constructor, properties, in, depth);
        records.put(type, reader);
        for (Component component : Component.listOf(type.getRawClass())) {
            String name = WireNames.nameOf(component);
            boolean isExpendable =
                    WireNames.expendableComponentsOf(type.getRawClass()).contains(name);
            properties.add(new Property(
                    encodeKey(name),
                    of(component.resolveType(type)),
                    isExpendable ? encodeKey(ReadabilityChecker.initialNoteOf(name)) : null));
        }
        if (properties.stream().anyMatch(property -> property.value() == UNSUPPORTED)) {
            records.put(type, UNSUPPORTED);
            return UNSUPPORTED;
        }
        return reader;
    }

    private Object readRecord(Constructor<?> constructor, List<Property> properties, CborCursor in, int depth) {
        @Nullable Object[] arguments = new Object[properties.size()];
        for (int index = 0; index < arguments.length; index++) {
            Property property = properties.get(index);
            byte[] note = property.expendableNote();
            if (note != null && in.trySkip(note)) {
                in.skip(CborCursor.NULL);
            }
            require(in.trySkip(property.key()));
            in.trySkip(PRESENCE_MARK);
            boolean isUnmodifiable = in.trySkip(UNMODIFIABLE_MARK) && keepsUnmodifiable;
            Object value = property.value().read(in, depth);
            arguments[index] = isUnmodifiable ? UnmodifiableCollections.of(value) : value;
        }
        in.skip(CborCursor.END_MAP);
        try {
            return constructor.newInstance(arguments);
        } catch (ReflectiveOperationException failure) {
            throw new Unusual();
        }
    }

    private static byte[] encodeKey(String name) {
        return WireCodec.encodeTree(TextNode.valueOf(name)).bytes();
    }

    private static boolean readBoolean(CborCursor in) {
        boolean isTrue = in.trySkip(CborCursor.TRUE);
        require(isTrue || in.trySkip(CborCursor.FALSE));
        return isTrue;
    }

    private static int readInt(CborCursor in) {
        long value = in.readLong();
        require(value == (int) value);
        return (int) value;
    }

    private static float readFloat(CborCursor in) {
        in.skip(CborCursor.FLOAT);
        return Float.intBitsToFloat((int) in.readBigEndian(Float.BYTES));
    }

    private static double readDouble(CborCursor in) {
        in.skip(CborCursor.DOUBLE);
        return Double.longBitsToDouble(in.readBigEndian(Double.BYTES));
    }

    private static UUID readUuid(CborCursor in) {
        require(in.readBinaryLength() == UUID_BYTES);
        return new UUID(in.readBigEndian(Long.BYTES), in.readBigEndian(Long.BYTES));
    }

    /** Reads a decimal fraction (RFC 8949, section 3.4.4) whose mantissa fits into a {@code long}. */
    private static BigDecimal readDecimal(CborCursor in) {
        in.skip(CborCursor.DECIMAL_TAG);
        require(in.readLength(CborCursor.ARRAY) == 2);
        long exponent = readInt(in);
        require(Math.abs(exponent) < PlainValues.MAX_DIGITS);
        return BigDecimal.valueOf(in.readLong(), (int) -exponent);
    }
}
