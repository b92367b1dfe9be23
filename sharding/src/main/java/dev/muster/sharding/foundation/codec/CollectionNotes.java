package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the behavior of a collection that its declared type does not show, as for a {@code TreeMap} that is declared as
 * a {@code Map}. The component is preceded by a note that has one letter for each level of nesting. It has the syntax of
 * the {@link InitialNotes}, so a version of Muster that does not know it skips it.
 *
 * <pre>
 * "@ranks#s=": null     sorted in natural order
 * "@days#e=": null      an EnumSet or an EnumMap
 * "@voters#u=": null    a Collection of unique elements
 * "@byTeam#-s=": null   an ordinary list, map or optional, all of whose values are sorted
 * </pre>
 *
 * <p>A state that is itself a collection has no place for a note. It gets a CBOR tag instead, which every version skips
 * too. The four bytes of the tag are an {@code M} and up to three letters.
 */
public final class CollectionNotes {
    static final char SEPARATOR = '#';

    private static final byte LONG_TAG = (byte) 0xDA;
    private static final int TAG_BYTES = 5;

    private CollectionNotes() {}

    /** Adds the tag to the encoding of a state, if it needs one. */
    public static EncodedValue tag(EncodedValue encoded, Object state, JavaType type) {
        String letters = state instanceof Record || !appliesTo(type) ? "" : describe(state, type);
        if (letters.isEmpty()) {
            return encoded;
        }
        byte[] tag = ("M" + letters + "--").getBytes(StandardCharsets.US_ASCII);
        ByteBuffer tagged = ByteBuffer.allocate(TAG_BYTES + encoded.cbor().size());
        tagged.put(LONG_TAG).put(tag, 0, TAG_BYTES - 1).put(encoded.cbor().bytes());
        return new EncodedValue(encoded.name(), new Cbor(tagged.array()));
    }

    static @Nullable Object restoreTagged(@Nullable Object value, JavaType type, byte[] encoded) {
        if (encoded.length <= TAG_BYTES || encoded[0] != LONG_TAG) {
            return value;
        }
        String tag = new String(encoded, 1, TAG_BYTES - 1, StandardCharsets.US_ASCII);
        return tag.matches("M[-seu]+") ? restore(value, type, tag.substring(1)) : value; // Or it is a WriterHeader.
    }

    /** Returns whether a type leaves the behavior of a collection open, at any level of nesting. */
    static boolean appliesTo(@Nullable JavaType type) {
        return type != null
                && (isOpen(type)
                        || (type.getRawClass().getPackageName().equals("java.util")
                                && appliesTo(type.getContentType())));
    }

    private static boolean isOpen(JavaType type) {
        return type.hasRawClass(Set.class) || type.hasRawClass(Map.class) || type.hasRawClass(Collection.class);
    }

    static boolean isNatural(@Nullable Comparator<?> comparator) {
        return comparator == null || comparator.equals(Comparator.naturalOrder());
    }

    /** Returns the letters for a value, or an empty text if the decoder needs none. */
    private static String describe(@Nullable Object value, JavaType type) {
        String common = null;
        if (appliesTo(type.getContentType())) {
            for (Object content : contentsOf(value)) {
                if (content != null) {
                    String letters = describe(content, type.getContentType());
                    common = common == null || common.equals(letters) ? letters : "";
                }
            }
        }
        String own = isOpen(type) ? letterOf(value, type) : "";
        return common == null || common.isEmpty() ? own : (own.isEmpty() ? "-" : own) + common;
    }

    private static Collection<?> contentsOf(@Nullable Object value) {
        if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        }
        return value instanceof Map<?, ?> map ? map.values() : value instanceof List<?> list ? list : List.of();
    }

    private static String letterOf(@Nullable Object value, JavaType type) {
        if (value instanceof EnumSet<?> || value instanceof EnumMap<?, ?>) {
            return "e";
        } else if ((value instanceof SortedSet<?> set && isNatural(set.comparator()))
                || (value instanceof SortedMap<?, ?> map && isNatural(map.comparator()))) {
            return "s";
        }
        boolean isUnique = value instanceof Set<?>
                && type.hasRawClass(Collection.class)
                && ObjectLayout.of(value.getClass()).kind() == ObjectLayout.Kind.CONTAINER;
        return isUnique ? "u" : "";
    }

    /** Converts a decoded value, as far as this release's type allows that without losing an entry. */
    @SuppressWarnings("unchecked") // The decoder creates modifiable collections, which get back their own contents.
    static @Nullable Object restore(@Nullable Object value, JavaType type, String letters) {
        if (value == null || letters.isEmpty() || !appliesTo(type)) {
            return value;
        }
        String inner = letters.substring(1);
        if (value instanceof Optional<?> optional) {
            return optional.map(content -> restore(content, type.getContentType(), inner));
        } else if (value instanceof List<?> list) {
            ((List<@Nullable Object>) list).replaceAll(content -> restore(content, type.getContentType(), inner));
        } else if (value instanceof Map<?, ?> map) {
            ((Map<?, @Nullable Object>) map).replaceAll((key, old) -> restore(old, type.getContentType(), inner));
        }
        Object converted = isOpen(type) ? createEmpty(letters.charAt(0), type) : null;
        return converted != null && BeanValues.refill(converted, value) ? converted : value;
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // The class of the enum is known only at run time.
    private static @Nullable Object createEmpty(char letter, JavaType type) {
        boolean isMap = type.isMapLikeType();
        Class element = (isMap ? type.getKeyType() : type.getContentType()).getRawClass();
        return switch (letter) {
            case 's' -> isMap ? new TreeMap<>() : new TreeSet<>();
            case 'e' -> !element.isEnum() ? null : isMap ? new EnumMap(element) : EnumSet.noneOf(element);
            case 'u' -> new LinkedHashSet<>();
            default -> null;
        };
    }

    /** Writes the note of one component, and nothing else. */
    static final class Writer extends BeanPropertyWriter {
        private static final long serialVersionUID = 1L;

        Writer(BeanPropertyWriter component) {
            super(component);
        }

        @Override
        public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider) throws Exception {
            if (out instanceof CBORGenerator) {
                // The getter of a bean often hides the collection behind a wrapper.
                Object field = BeanClass.isBean(owner.getClass())
                        ? BeanClass.of(owner.getClass()).readField(owner, getName())
                        : null;
                String letters = describe(field == null ? get(owner) : field, getType());
                if (!letters.isEmpty()) {
                    out.writeNullField(ReadabilityChecker.initialNoteOf(getName() + SEPARATOR + letters));
                }
            }
        }
    }
}
