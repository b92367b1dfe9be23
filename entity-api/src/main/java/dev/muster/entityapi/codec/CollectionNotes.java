package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import dev.muster.entityapi.schema.ReadabilityChecker;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the behavior of a collection that its declared type does not show, as for a {@code TreeMap} that is declared as
 * a {@code Map}. The component is preceded by a note that has the {@link CollectionKinds} of it and its contents. It has the syntax of
 * the {@link InitialNotes}, so a version of Muster that does not know it skips it.
 *
 * <pre>
 * "@ranks#s=": null     sorted in natural order
 * "@days#e=": null      an EnumSet or an EnumMap
 * "@voters#u=": null    a Collection of unique elements
 * "@prices#i=": null    unmodifiable, and with S for i also sorted. Only a state has these two letters
 * "@byTeam#-s=": null   an ordinary list, map or optional, all of whose values are sorted
 * "@mixed#-(2,s)=": null  its first two values are ordinary, and the third is sorted
 * </pre>
 *
 * <p>The values of a map count in the order of the text of their keys, if those are scalars, because a getter or the
 * decoder may change the order of a map. A note that is too long for a key continues in further keys, whose letters
 * follow their offset and a colon.
 *
 * <p>A state that is itself a collection has no place for a note. It gets CBOR tags instead, which every version skips
 * too. The four bytes of each tag are an {@code M} and the next three characters, padded with dots.
 */
public final class CollectionNotes {
    static final char SEPARATOR = '#';

    /** A large state has very many notes of just {@code i}, so a CBOR tag of one byte on the value takes their place. */
    static final int UNMODIFIABLE_TAG = 19;

    private static final byte LONG_TAG = (byte) 0xDA;
    private static final int TAG_BYTES = 5;
    private static final int LETTERS_PER_TAG = 3;
    private static final Pattern TAG = Pattern.compile("M[-seuiS(),.0-9]+");
    private static final int LETTERS_PER_KEY = 10_000;

    /** The declared types that an unmodifiable collection can have. */
    private static final Set<Class<?>> INTERFACES = Set.of(
            Collection.class,
            List.class,
            Set.class,
            SortedSet.class,
            NavigableSet.class,
            Map.class,
            SortedMap.class,
            NavigableMap.class);

    /** An attribute of a writer or a reader that selects its notes. */
    enum Scope {
        NONE,
        /** The receiver of a request, a reply or an event may modify its collections. It is a writer's default. */
        MESSAGE,
        /** Unmodifiable collections stay so, and therefore need no {@link StateMemento}. It is a reader's default. */
        STATE
    }

    private CollectionNotes() {}

    /** Adds the tag to the encoding of a state, if it needs one. */
    public static EncodedValue tag(EncodedValue encoded, Object state, JavaType type) {
        String letters =
                state instanceof Record || !appliesTo(type, Scope.STATE) ? "" : describe(state, type, Scope.STATE);
        if (letters.isEmpty()) {
            return encoded;
        }
        int tags = (letters.length() + LETTERS_PER_TAG - 1) / LETTERS_PER_TAG;
        byte[] padded = (letters + "..").getBytes(StandardCharsets.US_ASCII);
        ByteBuffer tagged =
                ByteBuffer.allocate(tags * TAG_BYTES + encoded.cbor().size());
        for (int index = 0; index < tags; index++) {
            tagged.put(LONG_TAG).put((byte) 'M').put(padded, index * LETTERS_PER_TAG, LETTERS_PER_TAG);
        }
        return new EncodedValue(
                encoded.name(), new Cbor(tagged.put(encoded.cbor().bytes()).array()));
    }

    static @Nullable Object restoreTagged(
            @Nullable Object value, JavaType type, byte[] encoded, @Nullable Object scope) {
        if (encoded.length <= TAG_BYTES || encoded[0] != LONG_TAG) {
            return value;
        }
        StringBuilder letters = new StringBuilder();
        for (int start = 0; start + TAG_BYTES < encoded.length && encoded[start] == LONG_TAG; start += TAG_BYTES) {
            String tag = new String(encoded, start + 1, TAG_BYTES - 1, StandardCharsets.US_ASCII);
            if (!TAG.matcher(tag).matches()) {
                break; // It is a WriterHeader.
            }
            letters.append(tag, 1, tag.length());
        }
        return restore(value, type, letters.toString(), scope);
    }

    /** Returns the note that ends with a key: that key itself, or the previous note with its continuation. */
    static String join(String previous, String next) {
        int colon = next.indexOf(':', next.lastIndexOf(SEPARATOR));
        return colon < 0 ? next : previous + next.substring(colon + 1);
    }

    /** Returns whether the parser's current value has the tag that stands for the letter {@code i}. */
    static boolean isTaggedUnmodifiable(JsonParser in) {
        return in instanceof CBORParser cbor && cbor.getCurrentTag() == UNMODIFIABLE_TAG;
    }

    /** Returns whether a type leaves the behavior of a collection open, at any level of nesting. */
    static boolean appliesTo(@Nullable JavaType type, Scope scope) {
        return type != null
                && (isOpen(type)
                        || (scope == Scope.STATE && INTERFACES.contains(type.getRawClass()))
                        || (type.getRawClass().getPackageName().equals("java.util")
                                && appliesTo(type.getContentType(), scope)));
    }

    private static boolean isOpen(JavaType type) {
        return type.hasRawClass(Set.class) || type.hasRawClass(Map.class) || type.hasRawClass(Collection.class);
    }

    static boolean isNatural(@Nullable Comparator<?> comparator) {
        return comparator == null || comparator.equals(Comparator.naturalOrder());
    }

    /** Returns the letters for a value, or an empty text if the decoder needs none. */
    private static String describe(@Nullable Object value, JavaType type, Scope scope) {
        String contents = appliesTo(type.getContentType(), scope) ? describeContents(value, type, scope) : "";
        String own = value != null && isOpen(type) ? letterOf(value, type) : "";
        if (scope == Scope.STATE
                && INTERFACES.contains(type.getRawClass())
                && UnmodifiableCollections.contains(value)) {
            own = own.equals("s") ? "S" : "i";
        }
        return contents.isEmpty() ? own : (own.isEmpty() ? String.valueOf(CollectionKinds.ORDINARY) : own) + contents;
    }

    private static String describeContents(@Nullable Object value, JavaType type, Scope scope) {
        String common = null;
        for (Object content : contentsOf(value)) {
            if (content != null) {
                String letters = describe(content, type.getContentType(), scope);
                if (common != null && !common.equals(letters)) {
                    return describeEach(value, type, scope);
                }
                common = letters;
            }
        }
        return common == null ? "" : common;
    }

    private static String describeEach(@Nullable Object value, JavaType type, Scope scope) {
        Collection<?> contents = value instanceof Map<?, ?> map
                ? listEntries(map, type).stream().map(Map.Entry::getValue).toList()
                : contentsOf(value);
        return CollectionKinds.formatRuns(contents.stream()
                .map(content -> describe(content, type.getContentType(), scope))
                .toList());
    }

    private static Collection<?> contentsOf(@Nullable Object value) {
        if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        } else if (value instanceof Object[] array) {
            return Arrays.asList(array);
        }
        return value instanceof Map<?, ?> map ? map.values() : value instanceof Collection<?> all ? all : List.of();
    }

    private static <K, V extends @Nullable Object> List<Map.Entry<K, V>> listEntries(Map<K, V> map, JavaType type) {
        JavaType key = type.getKeyType();
        if (key == null || !(key.isEnumType() || SchemaDescriber.isScalar(key.getRawClass()))) {
            return new ArrayList<>(map.entrySet());
        }
        return map.entrySet().stream()
                .map(entry -> Map.entry(String.valueOf(entry.getKey()), entry))
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .toList();
    }

    /** The kind behind an unmodifiable wrapper does not matter, because it gets no new entries. */
    private static String letterOf(Object value, JavaType type) {
        boolean isModifiable = ObjectLayout.of(value.getClass()).kind() == ObjectLayout.Kind.CONTAINER;
        Object inner =
                isModifiable && Unwrapper.isWrapper(value) ? Unwrapper.create().unwrap(value) : value;
        if (Unwrapper.isEnumCollection(inner)) {
            return "e";
        } else if ((inner instanceof SortedSet<?> set && isNatural(set.comparator()))
                || (inner instanceof SortedMap<?, ?> map && isNatural(map.comparator()))) {
            return "s";
        }
        boolean isUnique = inner instanceof Set<?> || (inner instanceof Map<?, ?> && value instanceof Collection<?>);
        return isUnique && isModifiable && type.hasRawClass(Collection.class) ? "u" : "";
    }

    /** Converts a decoded value, as far as this release's type allows that without losing an entry. */
    static @Nullable Object restore(@Nullable Object value, JavaType type, String letters, @Nullable Object scope) {
        String selected = scope == Scope.MESSAGE
                ? letters.replace('i', CollectionKinds.ORDINARY).replace('S', 's')
                : letters;
        return restore(value, type, CollectionKinds.parse(selected));
    }

    private static @Nullable Object restore(@Nullable Object value, JavaType type, CollectionKinds kinds) {
        // The entry of a map with records as keys is itself a record, whose own note has been applied already.
        if (value == null
                || kinds.runs().isEmpty()
                || !appliesTo(type, Scope.STATE)
                || UnmodifiableCollections.contains(value)) {
            return value;
        } else if (value instanceof Optional<?> optional) {
            return optional.map(content ->
                    restore(content, type.getContentType(), kinds.ofContents(1).get(0)));
        } else if (appliesTo(type.getContentType(), Scope.STATE) && kinds.describesContents()) {
            restoreContents(
                    value, type, kinds.ofContents(contentsOf(value).size()).iterator());
        }
        Object converted = isOpen(type) ? createEmpty(kinds.letter(), type) : null;
        Object restored = converted != null && BeanValues.refill(converted, value) ? converted : value;
        boolean isUnmodifiable =
                (kinds.letter() == 'i' || kinds.letter() == 'S') && INTERFACES.contains(type.getRawClass());
        return isUnmodifiable ? UnmodifiableCollections.of(restored) : restored;
    }

    @SuppressWarnings("unchecked") // The decoder creates modifiable collections, which get back their own contents.
    private static void restoreContents(Object value, JavaType type, Iterator<CollectionKinds> kinds) {
        JavaType content = type.getContentType();
        if (value instanceof Map<?, ?> map) {
            for (Map.Entry<Object, @Nullable Object> entry : listEntries((Map<Object, @Nullable Object>) map, type)) {
                entry.setValue(restore(entry.getValue(), content, kinds.next()));
            }
        } else if (contentsOf(value) instanceof List<?> list) {
            if (!list.isEmpty()) {
                ((List<@Nullable Object>) list).replaceAll(old -> restore(old, content, kinds.next()));
            }
        } else {
            List<@Nullable Object> restored = new ArrayList<>();
            contentsOf(value).forEach(old -> restored.add(restore(old, content, kinds.next())));
            BeanValues.refill(value, restored);
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // The class of the enum is known only at run time.
    private static @Nullable Object createEmpty(char letter, JavaType type) {
        boolean isMap = type.isMapLikeType();
        Class element = (isMap ? type.getKeyType() : type.getContentType()).getRawClass();
        return switch (letter) {
            case 's', 'S' -> isMap ? new TreeMap<>() : new TreeSet<>();
            case 'e' -> !element.isEnum() ? null : isMap ? new EnumMap(element) : EnumSet.noneOf(element);
            case 'u' -> new LinkedHashSet<>();
            default -> null;
        };
    }

    /** Returns the writers for a component and its note. */
    static List<BeanPropertyWriter> writersOf(BeanPropertyWriter component) {
        if (!appliesTo(component.getType(), Scope.STATE)) {
            return List.of(component);
        }
        Writer writer = new Writer(component);
        return writer.writesComponent ? List.of(writer) : List.of(writer, component);
    }

    /** Writes the note of one component. It also writes the component, unless that has a special writer. */
    private static final class Writer extends BeanPropertyWriter {
        private static final long serialVersionUID = 1L;

        private final boolean appliesToMessages;
        private final boolean writesComponent;

        /** Null unless the owner is a record whose fields are accessible. */
        private final transient @Nullable Field recordField;

        Writer(BeanPropertyWriter component) {
            super(component);
            this.appliesToMessages = appliesTo(getType(), Scope.MESSAGE);
            this.writesComponent = component.getClass() == BeanPropertyWriter.class;
            Class<?> owner = getMember().getDeclaringClass();
            this.recordField = Arrays.stream(owner.getDeclaredFields())
                    .filter(field -> owner.isRecord()
                            && field.getName().equals(getMember().getName())
                            && field.trySetAccessible())
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider) throws Exception {
            String letters = out instanceof CBORGenerator ? describeComponent(owner, provider) : "";
            if (writesComponent && letters.equals("i")) {
                out.writeFieldName(_name);
                ((CBORGenerator) out).writeTag(UNMODIFIABLE_TAG);
                serializeAsElement(owner, out, provider);
                return;
            }
            for (int start = 0; start < letters.length(); start += LETTERS_PER_KEY) {
                String part = letters.substring(start, Math.min(letters.length(), start + LETTERS_PER_KEY));
                out.writeNullField(ReadabilityChecker.initialNoteOf(
                        getName() + SEPARATOR + (start == 0 ? "" : start + ":") + part));
            }
            if (writesComponent) {
                super.serializeAsField(owner, out, provider);
            }
        }

        private String describeComponent(Object owner, SerializerProvider provider) throws Exception {
            Scope scope = provider.getAttribute(Scope.class) instanceof Scope selected ? selected : Scope.MESSAGE;
            if (scope == Scope.NONE || (scope == Scope.MESSAGE && !appliesToMessages)) {
                return "";
            }
            // A getter often returns an unmodifiable view or copy of a collection that its class modifies.
            Object field = readField(owner, scope);
            return field == null ? describe(get(owner), getType(), Scope.MESSAGE) : describe(field, getType(), scope);
        }

        private @Nullable Object readField(Object owner, Scope scope) throws Exception {
            if (owner instanceof Record) {
                return recordField == null || scope != Scope.STATE ? null : recordField.get(owner);
            }
            // A Kotlin class is encoded from its fields anyway.
            return BeanClass.isBean(owner.getClass())
                    ? BeanClass.of(owner.getClass()).readField(owner, getName())
                    : get(owner);
        }
    }
}
