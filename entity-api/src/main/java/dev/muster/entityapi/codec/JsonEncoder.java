package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.ResolvableSerializer;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.DateSerializer;
import com.fasterxml.jackson.databind.ser.std.SerializableSerializer;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.muster.entityapi.schema.ValueShape.Union;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Time;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the application's values as JSON, with the names that {@link WireCodec} uses and without building a tree.
 * Thread safe.
 *
 * <p>The HTTP API calls {@link #encode} with the declared type, and a route's events call {@link #write} without one.
 * The results differ in two documented ways. Without a declared type, a subtype of a sealed type has its
 * {@code "@type"} wherever it might stand for the sealed type. With one, numbers that JavaScript would round are
 * strings.
 */
public final class JsonEncoder {
    private static final JsonFactory FACTORY = new JsonFactory();

    /** The largest integer that JavaScript can distinguish from its neighbors (RFC 7493, section 2.2). */
    private static final long MAX_SAFE_INTEGER = (1L << 53) - 1;

    private static final List<Object> EMPTY_OPTIONALS =
            List.of(Optional.empty(), OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty());

    /** Such values are never read back, so a tree may contain any kind of node. */
    private static final SimpleModule UNDECLARED = createModule(new Modifier(true, false))
            .addSerializer(JsonNode.class, SerializableSerializer.instance)
            .addSerializer(RequestContext.class, new ContextSerializer());

    private static final SimpleModule DECLARED = createModule(new Modifier(false, false));
    private static final SimpleModule DECLARED_WITHOUT_NULLS = createModule(new Modifier(false, true));

    private JsonEncoder() {}

    /** Writes a value whose declared type is unknown. */
    public static void write(JsonGenerator json, Object value) throws IOException {
        ExposureFilter.newWriter(Mappers.ofValue(value).withModule(UNDECLARED), JsonDirection.REPLY)
                .writeValue(json, value);
    }

    /**
     * Returns a value of a codec's type as one line of UTF-8.
     *
     * @param direction selects the properties. A request omits empty ones, so that a release that lacks them accepts it
     * @throws UnserializableMessage if nodes could not exchange the value, so that the result does not depend on which
     *     node hosts an entity
     */
    public static byte[] encode(TypeCodec codec, @Nullable Object value, JsonDirection direction) {
        codec.encode(value);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = new ExactNumberGenerator(FACTORY.createGenerator(bytes))) {
            ObjectMapper mapper = Mappers.of(codec.type())
                    .withModule(direction == JsonDirection.REQUEST ? DECLARED_WITHOUT_NULLS : DECLARED);
            ExposureFilter.newWriter(mapper, direction)
                    .forType(GenericRoot.declaredType(codec.type()))
                    .writeValue(json, GenericRoot.wrap(codec.type(), value));
        } catch (IOException e) {
            throw new UnserializableMessage("failed to write a value as JSON: " + e.getMessage(), e);
        }
        return bytes.toByteArray();
    }

    private static SimpleModule createModule(Modifier modifier) {
        return new FilteringModule(modifier.tagsSubtypes)
                .setSerializerModifier(modifier)
                .addSerializer(OffsetDateTime.class, new OffsetDateTimeSerializer());
    }

    private static Optional<Class<?>> findSealedParent(Class<?> type) {
        return Stream.concat(Stream.<Class<?>>ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .filter(WireNames::isSealedHierarchy)
                .findFirst();
    }

    private static final class FilteringModule extends SimpleModule {
        private static final long serialVersionUID = 1L;

        private final boolean isUndeclared;

        FilteringModule(boolean isUndeclared) {
            super("muster-json");
            this.isUndeclared = isUndeclared;
        }

        @Override
        public void setupModule(SetupContext context) {
            super.setupModule(context);
            context.insertAnnotationIntrospector(new ExposureFilter.Introspector());
            if (isUndeclared) {
                context.insertAnnotationIntrospector(new JacksonDates());
            }
        }
    }

    /** Existing routes send a date as Jackson does, unless the application has declared a conversion. */
    private static final class JacksonDates extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public @Nullable Object findSerializer(Annotated annotated) {
            if (annotated instanceof AnnotatedClass
                    && Converters.find(annotated.getRawType()) instanceof DateConverter) {
                return annotated.getRawType() == Time.class ? ToStringSerializer.instance : DateSerializer.instance;
            }
            return null;
        }
    }

    private static final class ContextSerializer extends JsonSerializer<RequestContext> {
        @Override
        public void serialize(RequestContext context, JsonGenerator json, SerializerProvider provider)
                throws IOException {
            provider.defaultSerializeValue(context.asMap(), json);
        }
    }

    /** Refuses a class that would be written as an empty object, whatever its state. */
    private static final class OpaqueRejector extends JsonSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator json, SerializerProvider provider) throws IOException {
            throw JsonMappingException.from(
                    json, value.getClass().getName() + " has no JSON form; use a record, or declare a Conversion");
        }
    }

    private static final class Modifier extends BeanSerializerModifier {
        private static final long serialVersionUID = 1L;

        private final boolean tagsSubtypes;
        private final boolean omitsNulls;

        Modifier(boolean tagsSubtypes, boolean omitsNulls) {
            this.tagsSubtypes = tagsSubtypes;
            this.omitsNulls = omitsNulls;
        }

        @Override
        @SuppressWarnings("unchecked") // Jackson passes a serializer only values of its own type.
        public JsonSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription description, JsonSerializer<?> serializer) {
            Class<?> type = description.getBeanClass();
            if (description.getType().isEnumImplType()) {
                Class<?> declaring = type.isEnum() ? type : type.getSuperclass();
                return new EnumSerializer(
                        declaring, tagsSubtypes && findSealedParent(declaring).isPresent());
            }
            boolean isEmpty = (serializer instanceof UnknownSerializer || serializer instanceof BeanSerializer)
                    && !serializer.properties().hasNext();
            if (isEmpty
                    && type != Object.class
                    && description.getType().isConcrete()
                    && !Component.isRecordLike(type)) {
                return new OpaqueRejector();
            }
            Optional<Class<?>> parent = tagsSubtypes ? findSealedParent(type) : Optional.empty();
            return parent.isEmpty()
                    ? serializer
                    : new TaggedSerializer((JsonSerializer<Object>) serializer, parent.get());
        }

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription description, List<BeanPropertyWriter> properties) {
            if (omitsNulls && Component.isRecordLike(description.getBeanClass())) {
                properties.replaceAll(property ->
                        new NullOmittingWriter(property, findDefault(description.getBeanClass(), property.getName())));
            }
            return properties;
        }

        /** Returns the index of a component that has a default, or -1. */
        private static int findDefault(Class<?> type, String wireName) {
            List<Component> components = Component.listOf(type);
            return IntStream.range(0, type.isRecord() ? 0 : components.size())
                    .filter(index -> WireNames.nameOf(components.get(index)).equals(wireName)
                            && RecordLikeClass.of(type).hasDefault(index))
                    .findFirst()
                    .orElse(-1);
        }
    }

    private static final class TaggedSerializer extends JsonSerializer<Object> implements ResolvableSerializer {
        private final JsonSerializer<Object> untagged;
        private final Class<?> sealedParent;
        private volatile @Nullable TypeSerializer tag;

        TaggedSerializer(JsonSerializer<Object> untagged, Class<?> sealedParent) {
            this.untagged = untagged;
            this.sealedParent = sealedParent;
        }

        @Override
        public void resolve(SerializerProvider provider) throws JsonMappingException {
            if (untagged instanceof ResolvableSerializer resolvable) {
                resolvable.resolve(provider);
            }
        }

        @Override
        public void serialize(Object value, JsonGenerator json, SerializerProvider provider) throws IOException {
            TypeSerializer cached = tag;
            if (cached == null) {
                cached = provider.findTypeSerializer(provider.constructType(sealedParent));
                tag = cached;
            }
            untagged.serializeWithType(value, json, provider, cached);
        }

        @Override
        public void serializeWithType(
                Object value, JsonGenerator json, SerializerProvider provider, TypeSerializer declaredTag)
                throws IOException {
            untagged.serializeWithType(value, json, provider, declaredTag);
        }
    }

    /** Writes the name of a constant. Where the enum is a subtype of a sealed type, it wraps the name in an object. */
    private static final class EnumSerializer extends JsonSerializer<Enum<?>> implements ContextualSerializer {
        private final Class<?> type;
        private final boolean isTagged;

        EnumSerializer(Class<?> type, boolean isTagged) {
            this.type = type;
            this.isTagged = isTagged;
        }

        @Override
        public JsonSerializer<?> createContextual(SerializerProvider provider, @Nullable BeanProperty property) {
            return isTagged && property != null && isDeclaredBy(property.getType())
                    ? new EnumSerializer(type, false)
                    : this;
        }

        private boolean isDeclaredBy(@Nullable JavaType declared) {
            return declared != null && (declared.hasRawClass(type) || isDeclaredBy(declared.getContentType()));
        }

        @Override
        public void serialize(Enum<?> constant, JsonGenerator json, SerializerProvider provider) throws IOException {
            UnusedAnnotations.requireNone(
                    type,
                    provider.getAttribute(JsonDirection.class) instanceof JsonDirection direction
                            ? direction
                            : JsonDirection.REPLY);
            if (isTagged) {
                writeTagged(constant, json);
            } else {
                json.writeString(constant.name());
            }
        }

        @Override
        public void serializeWithType(
                Enum<?> constant, JsonGenerator json, SerializerProvider provider, TypeSerializer declaredTag)
                throws IOException {
            writeTagged(constant, json);
        }

        private void writeTagged(Enum<?> constant, JsonGenerator json) throws IOException {
            json.writeStartObject();
            json.writeStringField(Union.TYPE_PROPERTY, WireNames.nameOf(type));
            json.writeStringField(Union.ENUM_PROPERTY, constant.name());
            json.writeEndObject();
        }
    }

    /** {@code OffsetDateTime.toString} omits zero seconds, which RFC 3339 requires. */
    private static final class OffsetDateTimeSerializer extends JsonSerializer<OffsetDateTime> {
        @Override
        public void serialize(OffsetDateTime time, JsonGenerator json, SerializerProvider provider) throws IOException {
            json.writeString(DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time));
        }
    }

    private static final class NullOmittingWriter extends BeanPropertyWriter {
        private static final long serialVersionUID = 1L;

        private final int defaultIndex;

        NullOmittingWriter(BeanPropertyWriter original, int defaultIndex) {
            super(original);
            this.defaultIndex = defaultIndex;
        }

        @Override
        public void serializeAsField(Object owner, JsonGenerator json, SerializerProvider provider) throws Exception {
            if (!isWrittenAsNull(get(owner)) || selectsOtherDefault(owner)) {
                super.serializeAsField(owner, json, provider);
            }
        }

        /** Omitting a component would select its default instead of null. A Kotlin default may depend on the release. */
        private boolean selectsOtherDefault(Object owner) {
            Class<?> type = owner.getClass();
            return defaultIndex >= 0
                    && !(BeanClass.isBean(type) && BeanClass.of(type).isDefault(owner, defaultIndex));
        }

        private static boolean isWrittenAsNull(@Nullable Object value) {
            return value == null
                    || KotlinClass.isUnit(value.getClass())
                    || (OptionalModule.isOptional(value.getClass()) && EMPTY_OPTIONALS.contains(value));
        }
    }

    /** Writes a decimal, and an integer that JavaScript cannot represent exactly, as a string. */
    private static final class ExactNumberGenerator extends JsonGeneratorDelegate {
        ExactNumberGenerator(JsonGenerator json) {
            super(json, false);
        }

        @Override
        public void writeNumber(long number) throws IOException {
            if (number >= -MAX_SAFE_INTEGER && number <= MAX_SAFE_INTEGER) {
                super.writeNumber(number);
            } else {
                writeString(Long.toString(number));
            }
        }

        @Override
        public void writeNumber(BigInteger number) throws IOException {
            if (number.bitLength() < Long.SIZE) {
                writeNumber(number.longValue());
            } else {
                writeString(number.toString());
            }
        }

        @Override
        public void writeNumber(BigDecimal number) throws IOException {
            writeString(number.toString());
        }

        @Override
        public void writeArray(long[] numbers, int offset, int length) throws IOException {
            writeStartArray();
            for (int index = offset; index < offset + length; index++) {
                writeNumber(numbers[index]);
            }
            writeEndArray();
        }
    }
}
