package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonParser.NumberType;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import dev.muster.entityapi.schema.ReadabilityChecker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Marks the components of a sent request that look empty but have a value, such as {@code Optional.of(false)}. A release
 * that lacks the component could not tell it from a primitive that was left false, which it may ignore.
 *
 * <p>The mark is a CBOR tag, which all versions of Muster skip. Stored records need few marks, because the release
 * contract has the types of their components. It has neither defaults nor nullability, so every encoding marks what would
 * get another value if it were lost: an {@linkplain EmptyCollections empty collection} that would become null, and a
 * property that looks empty, or is null, and differs from its default.
 */
public final class PresenceMarks extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;
    static final int TAG = 0x4D55;
    private static final SimpleModule MARKING = new SimpleModule().setSerializerModifier(new PresenceMarks());
    private static final List<Object> EMPTY_VALUES =
            List.of(false, "", OptionalInt.of(0), OptionalLong.of(0), OptionalDouble.of(0), URI.create(""));

    static ObjectWriter writerFor(JavaType type) {
        return Mappers.of(type).withModule(MARKING).writerFor(GenericRoot.declaredType(type));
    }

    /**
     * Returns a writer for values other than requests. It also marks empty binary data, and gives each expendable
     * component the note that lets a reader ignore it.
     */
    static ObjectWriter forSharedValues(ObjectWriter marking) {
        return marking.withAttribute(PresenceMarks.class, true);
    }

    /** Big numbers have tags of their own, and need no mark because they are never primitive. */
    static boolean isMarked(JsonParser in) throws IOException {
        NumberType number = in.currentToken().isNumeric() ? in.getNumberType() : null;
        return number == NumberType.BIG_DECIMAL
                || number == NumberType.BIG_INTEGER
                || (in instanceof CBORParser cbor && cbor.getCurrentTag() == TAG);
    }

    public static Set<String> findMarkedNames(Cbor request) {
        Set<String> names = new HashSet<>();
        try (JsonParser in = WireCodec.createParser(request.bytes())) {
            while (in.nextToken() != null) {
                if (isMarked(in)) {
                    names.add(
                            in.hasToken(JsonToken.VALUE_NULL)
                                    ? ReadabilityChecker.nullMarkOf(in.currentName())
                                    : in.currentName());
                }
            }
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
        return names;
    }

    /** Adds the marks that every encoding has. */
    static void markReplacedDefaults(Class<?> owner, List<BeanPropertyWriter> properties) {
        if (!Component.isRecordLike(owner)) {
            return;
        }
        List<Component> components = Component.listOf(owner);
        List<String> names = components.stream().map(WireNames::nameOf).toList();
        properties.replaceAll(plain -> {
            int index = names.indexOf(plain.getName());
            // A writer for JSON or for a sent request is already in place.
            if (index < 0 || plain.getClass() != BeanPropertyWriter.class) {
                return plain;
            }
            Component component = components.get(index);
            boolean hasDefault = !owner.isRecord() && RecordLikeClass.of(owner).hasDefault(index);
            boolean mayLoseCollection =
                    (plain.getType().isJavaLangObject() || EmptyCollections.emptyEncodingOf(plain.getType()) != null)
                            && !EmptyCollections.isEmptyWhenMissing(component);
            return hasDefault || mayLoseCollection
                    ? new Marker(plain, component, hasDefault ? index : -1, !BeanClass.isBean(owner), true, false)
                    : plain;
        });
    }

    @Override
    public List<BeanPropertyWriter> changeProperties(
            SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> properties) {
        Class<?> owner = bean.getBeanClass();
        List<Component> components = Component.isRecordLike(owner) ? Component.listOf(owner) : List.of();
        for (int index = 0; index < components.size(); index++) {
            String name = WireNames.nameOf(components.get(index));
            int defaultIndex = !owner.isRecord() && RecordLikeClass.of(owner).hasDefault(index) ? index : -1;
            boolean isMarked = defaultIndex >= 0 || isAbsenceNull(components.get(index));
            boolean isExpendable = WireNames.expendableComponentsOf(owner).contains(name);
            Component component = components.get(index);
            if (isMarked || isExpendable || component.type() == byte[].class || component.type() == char[].class) {
                properties.replaceAll(plain -> plain.getName().equals(name)
                        ? new Marker(plain, component, defaultIndex, false, isMarked, isExpendable)
                        : plain);
            }
        }
        return properties;
    }

    /** In a request, an empty collection is the usual way to pass nothing, unless the component is declared as nullable. */
    private static boolean isAbsenceNull(Component component) {
        Class<?> type = component.type();

        if (!type.isArray() && !Collection.class.isAssignableFrom(type) && !Map.class.isAssignableFrom(type)) {
            return !type.isPrimitive();
        }
        return EmptyCollections.isNullable(component);
    }

    private static boolean looksEmpty(@Nullable Object value) {
        if (value instanceof String text) {
            return text.isEmpty();
        } else if (value == null || value instanceof BigDecimal || value instanceof BigInteger) {
            return false;
        } else if (value instanceof Optional<?> optional) {
            return looksEmpty(optional.orElse(null));
        } else if (value instanceof Number number) {
            return number.doubleValue() == 0;
        } else if (value instanceof Collection<?> elements) {
            return elements.isEmpty();
        } else if (value instanceof Map<?, ?> map) {
            return map.isEmpty();
        }
        Class<?> type = value.getClass();
        Converter converter = Converters.findForValue(value);
        if (converter != null) {
            return converter instanceof ProtobufConverter
                    ? ProtobufConverter.isEmpty(value)
                    : looksEmpty(converter.toSupported(value));
        } else if (Component.isRecordLike(type)) {
            return !KotlinClass.isUnit(type) && Component.listOf(type).isEmpty();
        }
        return type.isArray() ? Array.getLength(value) == 0 : EMPTY_VALUES.contains(value);
    }

    private static final class Marker extends BeanPropertyWriter {
        private static final long serialVersionUID = 1L;

        /** The index of a component that has a default, or -1. */
        private final int defaultIndex;

        /** Evaluating a Kotlin default runs the constructor, which a write should not repeat for each {@code = null}. */
        private final boolean cachesDefault;

        private final boolean isMarked;
        private final boolean isExpendable;

        /** Whether the decoder replaces the initial null of a bean's missing property with an empty collection. */
        private final boolean isEmptyInsteadOfNull;

        private volatile boolean defaultsToAbsent;
        private volatile boolean defaultsToEmpty;

        Marker(
                BeanPropertyWriter plain,
                Component component,
                int defaultIndex,
                boolean cachesDefault,
                boolean isMarked,
                boolean isExpendable) {
            super(plain);
            this.isMarked = isMarked;
            this.isExpendable = isExpendable;
            this.cachesDefault = cachesDefault;
            this.defaultIndex = defaultIndex;
            this.isEmptyInsteadOfNull = defaultIndex >= 0
                    && BeanClass.isBean(component.owner())
                    && BeanClass.of(component.owner()).isEmptyInsteadOfNull(defaultIndex);
        }

        @Override
        public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider) throws Exception {
            boolean isShared = provider.getAttribute(PresenceMarks.class) != null;
            if (isExpendable && isShared) {
                out.writeNullField(ReadabilityChecker.initialNoteOf(getName()));
                super.serializeAsField(owner, out, provider);
                return;
            } else if (defaultIndex >= 0 && InitialNotes.write(this, defaultIndex, owner, out, provider)) {
                return;
            }
            if ((isMarked || isShared) && out instanceof CBORGenerator cbor && needsMark(owner)) {
                out.writeFieldName(getName());
                cbor.writeTag(TAG);
                serializeAsElement(owner, out, provider);
            } else {
                super.serializeAsField(owner, out, provider);
            }
        }

        private boolean needsMark(Object owner) throws Exception {
            Object value = get(owner);
            if (defaultIndex < 0) {
                return looksEmpty(value);
            }
            boolean isAbsent = value == null
                    || (OptionalModule.isOptional(value.getClass()) && OptionalModule.isEmptyOptional(value));
            if (isAbsent ? defaultsToAbsent : (defaultsToEmpty || !looksEmpty(value))) {
                return false;
            }
            if (isEmptyInsteadOfNull && BeanClass.of(owner.getClass()).isInitiallyNull(owner, defaultIndex)) {
                return false;
            }
            boolean isDefault = RecordLikeClass.of(owner.getClass()).isDefault(owner, defaultIndex);
            if (isDefault && cachesDefault) {
                defaultsToAbsent = isAbsent;
                defaultsToEmpty = !isAbsent;
            }
            return !isDefault;
        }
    }
}
