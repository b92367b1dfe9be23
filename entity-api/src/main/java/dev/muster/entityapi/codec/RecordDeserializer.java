package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.ResolvableDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import dev.muster.entityapi.codec.Component.Presence;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.entityapi.schema.ValueShape;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a record or a {@link RecordLikeClass}, and reports to {@link Decoded} where the bytes differ from
 * it. Only the canonical constructor is used, whatever other methods the class has.
 *
 * <p>A missing component is null, 0, false, an empty optional or {@linkplain EmptyCollections an empty collection},
 * unless it has a default. A stored null counts as missing for a non-null Kotlin property with a default.
 */
final class RecordDeserializer extends JsonDeserializer<Object> implements ResolvableDeserializer {
    /** A Java record has no defaults, so this set is never modified. */
    private static final BitSet NO_DEFAULTS = new BitSet(0);

    private final JavaType type;
    private final String recordName;
    private final List<Component> components;
    private final Map<String, Integer> indexByName = new HashMap<>();

    /** Null for a {@link RecordLikeClass}. */
    private final @Nullable Constructor<?> constructor;

    /** One for each component. Jackson calls {@link #resolve} before it shares this deserializer between threads. */
    private final List<Slot> slots = new ArrayList<>();

    /** An attribute of a reader that changes how it treats beans and missing collections. */
    enum Mode {
        /** The value comes from an outside caller, so the setters validate and change it. */
        INPUT,
        /** The value was sent as JSON, so it has passed through the setters although it has no notes. */
        OUTPUT,
        /** An unknown component is reported even if it has its initial value, because it may have been renamed. */
        EXACT,
        /** The value has the {@link CanonicalEncoding}, which omits null and keeps an empty collection. */
        CANONICAL
    }

    /** @param whenMissing the encoding of an empty collection, or null if a missing component is not read as one */
    private record Slot(
            JsonDeserializer<Object> deserializer,
            Decoded.Absent absence,
            @Nullable Cbor whenMissing) {}

    RecordDeserializer(JavaType type) {
        Class<?> raw = type.getRawClass();
        this.type = type;
        this.recordName = WireNames.nameOf(raw);
        this.components = Component.listOf(raw);
        this.constructor = raw.isRecord() ? findCanonicalConstructor(raw) : null;
        components.forEach(component -> indexByName.put(WireNames.nameOf(component), indexByName.size()));
    }

    static Constructor<?> findCanonicalConstructor(Class<?> type) {
        try {
            Constructor<?> canonical = type.getDeclaredConstructor(Component.listOf(type).stream()
                    .map(component -> component.type())
                    .toArray(Class<?>[]::new));
            canonical.setAccessible(true);
            return canonical;
        } catch (NoSuchMethodException impossible) {
            throw new LinkageError(type + " has no canonical constructor", impossible);
        }
    }

    @Override
    public void resolve(DeserializationContext context) throws JsonMappingException {
        for (Component component : components) {
            JavaType declared = component.resolveType(type);
            slots.add(new Slot(
                    context.findRootValueDeserializer(declared),
                    new Decoded.Absent(type.getRawClass(), recordName, WireNames.nameOf(component), declared),
                    isEmptyWhenMissing(slots.size()) ? EmptyCollections.emptyEncodingOf(declared) : null));
        }
    }

    /** The protocol lines do not show conversions, so a required property of any type that they call a collection counts. */
    private boolean isEmptyWhenMissing(int index) {
        Class<?> raw = type.getRawClass();
        Component component = components.get(index);
        if (constructor == null && RecordLikeClass.of(raw).hasDefault(index)) {
            return BeanClass.isBean(raw) && BeanClass.of(raw).isEmptyInsteadOfNull(index);
        }
        return component.presence() == Presence.REQUIRED || EmptyCollections.isEmptyWhenMissing(component);
    }

    @Override
    public boolean isCachable() {
        return true;
    }

    @Override
    public Class<?> handledType() {
        return type.getRawClass();
    }

    @Override
    public Object deserializeWithType(JsonParser in, DeserializationContext context, TypeDeserializer typeDeserializer)
            throws IOException {
        return typeDeserializer.deserializeTypedFromObject(in, context);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        // For a subtype of a sealed type, the parser is already past the type property.
        JsonToken token = in.isExpectedStartObjectToken() ? in.nextToken() : in.currentToken();
        if (token != JsonToken.FIELD_NAME && token != JsonToken.END_OBJECT) {
            return context.handleUnexpectedToken(type, in);
        }
        @Nullable Object[] arguments = new Object[components.size()];
        boolean[] isStored = new boolean[arguments.length];
        BeanClass bean =
                constructor == null && BeanClass.isBean(type.getRawClass()) ? BeanClass.of(type.getRawClass()) : null;
        Object mode = context.getAttribute(Mode.class);
        String initialName = null;
        String collectionNote = "";
        boolean isComplete = mode == Mode.OUTPUT;
        FieldPlacements trial = bean == null ? null : (FieldPlacements) context.getAttribute(FieldPlacements.class);
        int position = -1;
        boolean[] isAccountedFor = bean == null ? isStored : new boolean[arguments.length];
        for (; token == JsonToken.FIELD_NAME; token = in.nextToken()) {
            String key = in.currentName();
            InitialNotes.Note note = in.nextToken() == JsonToken.VALUE_NULL ? InitialNotes.parse(key) : null;
            String name = note == null ? key : note.name();
            if (note != null && name.indexOf(CollectionNotes.SEPARATOR) >= 0 && !indexByName.containsKey(name)) {
                collectionNote = CollectionNotes.join(collectionNote, name);
                continue;
            } else if (note != null) {
                initialName = name;
                Integer noted = indexByName.get(name);
                if (key.equals(InitialNotes.COMPLETE)) {
                    isComplete = true;
                    position = trial == null ? -1 : trial.reserveCopy();
                } else if (bean != null && noted != null) {
                    isAccountedFor[noted] = true;
                }
                if (note.content().isEmpty()) {
                    continue;
                }
            }
            try (JsonParser embedded = note == null ? null : openContent(note, in)) {
                JsonParser value = embedded == null ? in : embedded;
                Integer index = indexByName.get(name);
                if (index == null
                        && (mode == Mode.EXACT || !name.equals(initialName) || (note != null && note.isDate()))) {
                    skipUnknown(name, value, context);
                } else if (index == null) {
                    value.skipChildren();
                } else {
                    isStored[index] = true;
                    String letters = CollectionNotes.isTaggedUnmodifiable(value) ? "i" : "";
                    arguments[index] =
                            value.hasToken(JsonToken.VALUE_NULL) ? null : readComponent(index, value, context);
                    int separator = collectionNote.lastIndexOf(CollectionNotes.SEPARATOR);
                    if (separator == name.length() && collectionNote.startsWith(name)) {
                        letters = collectionNote.substring(separator + 1);
                    }
                    if (!letters.isEmpty()) {
                        arguments[index] = CollectionNotes.restore(
                                arguments[index],
                                slots.get(index).absence().type(),
                                letters,
                                context.getAttribute(CollectionNotes.Scope.class));
                    }
                }
            }
        }
        for (int index = 0; bean != null && !isComplete && index < arguments.length; index++) {
            // The writer did not store internal fields, so a missing one is not evidence of a changed class.
            isAccountedFor[index] |= bean.isInternal(index) && bean.hasDefault(index);
        }
        BitSet defaulted = fillIn(arguments, isStored, isAccountedFor, in, context);
        try {
            if (bean != null && mode != Mode.INPUT) {
                Object restored = bean.restore(arguments, defaulted, isStored, isComplete, restoredBeans(context));
                for (int index = defaulted.nextSetBit(0); index >= 0; index = defaulted.nextSetBit(index + 1)) {
                    Object empty = readMissingCollection(index, context);
                    if (empty != null) {
                        bean.fillIfNull(restored, index, empty);
                    }
                }
                if (trial != null && position >= 0) {
                    trial.setCopy(position, restored);
                }
                return restored;
            }
            return constructor == null
                    ? RecordLikeClass.of(type.getRawClass()).create(arguments, defaulted)
                    : constructor.newInstance(arguments);
        } catch (ReflectiveOperationException | IllegalArgumentException | IllegalStateException failure) {
            throw context.instantiationException(
                    type.getRawClass(), Objects.requireNonNullElse(failure.getCause(), failure));
        }
    }

    private static JsonParser openContent(InitialNotes.Note note, JsonParser outer) throws IOException {
        try {
            JsonParser in = WireCodec.createParser(note.bytes());
            in.nextToken();
            return in;
        } catch (IllegalArgumentException malformed) {
            throw JsonMappingException.from(outer, "the field " + note.name() + " is malformed", malformed);
        }
    }

    @SuppressWarnings("unchecked") // Only this method sets the attribute.
    private static IdentityHashMap<Object, BeanClass.Assignment> restoredBeans(DeserializationContext context) {
        if (context.getAttribute(BeanClass.Assignment.class) == null) {
            context.setAttribute(BeanClass.Assignment.class, new IdentityHashMap<>());
        }
        return (IdentityHashMap<Object, BeanClass.Assignment>) context.getAttribute(BeanClass.Assignment.class);
    }

    private Object readComponent(int index, JsonParser in, DeserializationContext context) throws IOException {
        Slot slot = slots.get(index);
        try {
            return slot.deserializer().deserialize(in, context);
        } catch (JsonMappingException | RuntimeException failure) {
            throw JsonMappingException.wrapWithPath(
                    failure, type.getRawClass(), slot.absence().name());
        }
    }

    /** Returns null unless a missing component is an empty collection. JSON and the canonical encoding omit null. */
    private @Nullable Object readMissingCollection(int index, DeserializationContext context) throws IOException {
        Cbor empty = slots.get(index).whenMissing();
        Object mode = context.getAttribute(Mode.class);
        if (empty == null || (mode != null && mode != Mode.EXACT)) {
            return null;
        }
        try (JsonParser in = WireCodec.createParser(empty.bytes())) {
            in.nextToken();
            return readComponent(index, in, context);
        }
    }

    private void skipUnknown(String name, JsonParser in, DeserializationContext context) throws IOException {
        Decoded report = Decoded.of(context);
        if (report == null) {
            in.skipChildren();
            return;
        }
        boolean isMarked = PresenceMarks.isMarked(in);
        JsonNode value = WireCodec.readTree(in, context);
        if (!ReadabilityChecker.isEmptyValue(value)
                && BeanClass.isBean(type.getRawClass())
                && BeanClass.of(type.getRawClass()).hasUnstoredField(name)) {
            throw MismatchedInputException.from(
                    in,
                    type,
                    "the field " + name + " of " + recordName + " has a stored value, but is now hidden from Jackson"
                            + " and is a back reference or of an unsupported type; make it a property again, or give up"
                            + " its values with @Wire(dropped = ...)");
        }
        if (!name.equals(ValueShape.Union.TYPE_PROPERTY)) {
            report.addIgnored(
                    type.getRawClass(),
                    recordName,
                    name,
                    !isMarked && ReadabilityChecker.isEmptyValue(value) ? value : null);
        } else if (!value.asText().equals(recordName)) {
            report.addChange("another member of a sealed type is read as " + recordName);
        }
    }

    /** Sets the arguments that are null or missing, and returns those that take their default instead. */
    private BitSet fillIn(
            @Nullable Object[] arguments,
            boolean[] isStored,
            boolean[] isAccountedFor,
            JsonParser in,
            DeserializationContext context)
            throws IOException {
        BitSet defaulted = constructor == null ? new BitSet(0) : NO_DEFAULTS;
        for (int index = 0; index < arguments.length; index++) {
            if (arguments[index] != null) {
                continue;
            }
            Component component = components.get(index);
            Class<?> declared = component.type();
            Object empty = isStored[index] ? null : readMissingCollection(index, context);
            if (component.presence() == Presence.REQUIRED && empty == null) {
                throw MismatchedInputException.from(
                        in,
                        type,
                        "there is no value for the property " + component.name() + " of "
                                + WireNames.displayName(type.getRawClass())
                                + "; give it a default, or make it nullable");
            }
            boolean isNullValid = component.presence() == Presence.NULLABLE
                    || OptionalModule.isOptional(declared)
                    || (constructor == null && BeanClass.isBean(type.getRawClass()));
            if (constructor == null
                    && !(isStored[index] && isNullValid)
                    && RecordLikeClass.of(type.getRawClass()).hasDefault(index)) {
                defaulted.set(index);
            } else {
                arguments[index] =
                        empty == null ? slots.get(index).deserializer().getNullValue(context) : empty;
            }
            Decoded report =
                    (isStored[index] ? declared.isPrimitive() : !isAccountedFor[index]) ? Decoded.of(context) : null;
            if (report != null && !isStored[index]) {
                report.addAbsent(slots.get(index).absence());
            } else if (report != null && !defaulted.get(index)) {
                report.addChange("the component " + component.name() + " of " + recordName + " is null, which "
                        + declared + " cannot hold");
            }
        }
        return defaulted;
    }
}
