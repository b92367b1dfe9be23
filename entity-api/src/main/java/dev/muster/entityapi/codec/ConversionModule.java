package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ResolvableSerializer;
import com.fasterxml.jackson.databind.ser.Serializers;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import dev.muster.entityapi.codec.CollectionNotes.Scope;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The Jackson module that applies the {@link Converter}s, and that rejects a subclass of a bean. */
final class ConversionModule extends SimpleModule {
    private static final long serialVersionUID = 1L;

    ConversionModule() {
        super("muster-conversions");
    }

    @Override
    public void setupModule(SetupContext context) {
        context.insertAnnotationIntrospector(new Introspector());
        // Jackson does not introspect its own trees.
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription description) {
                return serializerFor(type);
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findTreeNodeDeserializer(
                    Class<? extends JsonNode> type, DeserializationConfig config, BeanDescription description) {
                return deserializerFor(config.constructType(type));
            }
        });
        context.addKeySerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription description) {
                Converter converter = Converters.find(type.getRawClass());
                return converter == null ? null : new ConvertingKeySerializer(converter);
            }
        });
        context.addKeyDeserializers((type, config, description) -> {
            Converter converter = Converters.find(type.getRawClass());
            return converter == null ? null : new ConvertingKeyDeserializer(converter, type);
        });
        context.addBeanSerializerModifier(new UnrecognizedConstants());
        context.addBeanSerializerModifier(new BeanSerializerModifier() {
            private static final long serialVersionUID = 1L;

            @Override
            public List<BeanPropertyWriter> changeProperties(
                    SerializationConfig config, BeanDescription description, List<BeanPropertyWriter> properties) {
                PresenceMarks.markReplacedDefaults(description.getBeanClass(), properties);
                return properties;
            }

            @Override
            @SuppressWarnings("unchecked") // Jackson passes a serializer only values of its own type.
            public JsonSerializer<?> modifySerializer(
                    SerializationConfig config, BeanDescription description, JsonSerializer<?> serializer) {
                Class<?> type = description.getBeanClass();
                return BeanClass.isBean(type)
                        ? new CheckingBeanSerializer(type, (JsonSerializer<Object>) serializer)
                        : serializer;
            }
        });
    }

    private static @Nullable JsonSerializer<?> serializerFor(JavaType type) {
        Converter converter = Converters.find(type);
        if (converter != null) {
            return new ConvertingSerializer(converter, type);
        }
        return !BeanClass.isBean(type.getRawClass()) && extendsBean(type.getRawClass()) ? new SubclassRejector() : null;
    }

    private static boolean extendsBean(Class<?> type) {
        Class<?> parent = type.getSuperclass();
        return parent != null && (BeanClass.isBean(parent) || extendsBean(parent));
    }

    private static @Nullable JsonDeserializer<?> deserializerFor(JavaType type) {
        Converter converter = Converters.find(type);
        return converter == null ? null : new ConvertingDeserializer(converter, type);
    }

    private static Object convert(Converter converter, Object value, JsonGenerator out) throws IOException {
        try {
            return converter.toSupportedWhole(value);
        } catch (UnserializableMessage failure) {
            throw JsonMappingException.from(out, failure.getMessage(), failure);
        }
    }

    /** The cause is what the application's code threw, as it is for the constructor of a record. */
    private static Object convertBack(
            Converter converter, Object supported, JavaType type, DeserializationContext context) throws IOException {
        try {
            Object value = converter.fromSupported(supported);
            Decoded report = converter instanceof ProtobufConverter ? Decoded.of(context) : null;
            if (report != null) {
                report.addMessage(value);
            }
            return value;
        } catch (UnserializableMessage failure) {
            throw context.instantiationException(
                    type.getRawClass(), Objects.requireNonNullElse(failure.getCause(), failure));
        }
    }

    /** Jackson asks the introspector first, even for a class that it would treat as a collection. */
    private static final class Introspector extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public @Nullable Object findSerializer(Annotated annotated) {
            return isClass(annotated) ? serializerFor(annotated.getType()) : null;
        }

        @Override
        public @Nullable Object findDeserializer(Annotated annotated) {
            return isClass(annotated) ? deserializerFor(annotated.getType()) : null;
        }

        /**
         * The declared type decides for a bean, whose serializer then rejects a subclass, and for a map, whose class may
         * not have its key type, as with Kotlin's empty map.
         */
        @Override
        public JsonSerialize.@Nullable Typing findSerializationTyping(Annotated annotated) {
            JavaType type = annotated instanceof AnnotatedMember ? annotated.getType() : null;
            if (type != null && BeanClass.isBean(type.getRawClass())) {
                return JsonSerialize.Typing.STATIC;
            }
            while (type != null && !MapEntries.appliesTo(type)) {
                type = type.getContentType();
            }
            return type == null ? null : JsonSerialize.Typing.STATIC;
        }

        private static boolean isClass(Annotated annotated) {
            return annotated instanceof AnnotatedClass && annotated.getType() != null;
        }
    }

    private static final class ConvertingSerializer extends JsonSerializer<Object> {
        private final Converter converter;
        private final JavaType supportedType;

        ConvertingSerializer(Converter converter, JavaType type) {
            this.converter = converter;
            this.supportedType = converter.supportedType(type);
        }

        @Override
        public void serialize(Object original, JsonGenerator out, SerializerProvider provider) throws IOException {
            if (LocalSqlValues.isUsedBy(converter)) {
                out.writeString(LocalSqlValues.format((Date) original));
                return;
            }
            Object value = convert(converter, original, out);
            if (converter instanceof DeclaredConverter<?, ?> && provider.getAttribute(Scope.class) == Scope.STATE) {
                // The original may modify a collection of which the converted value has an unmodifiable copy.
                provider.setAttribute(Scope.class, Scope.MESSAGE);
                serializeConverted(value, out, provider);
                provider.setAttribute(Scope.class, Scope.STATE);
            } else {
                serializeConverted(value, out, provider);
            }
        }

        private void serializeConverted(Object value, JsonGenerator out, SerializerProvider provider)
                throws IOException {
            if (converter instanceof JsonNodeConverter && !(out instanceof CBORGenerator)) {
                out.writeRawValue((String) value);
            } else if (WireNames.isSealedHierarchy(supportedType.getRawClass())) {
                provider.findValueSerializer(provider.constructSpecializedType(supportedType, value.getClass()), null)
                        .serializeWithType(value, out, provider, provider.findTypeSerializer(supportedType));
            } else {
                provider.findTypedValueSerializer(supportedType, true, null).serialize(value, out, provider);
            }
        }
    }

    private static final class ConvertingDeserializer extends JsonDeserializer<Object> {
        private final Converter converter;
        private final JavaType type;
        private final JavaType supportedType;

        ConvertingDeserializer(Converter converter, JavaType type) {
            this.converter = converter;
            this.type = type;
            this.supportedType = converter.supportedType(type);
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
            // In a reply that is a list of maps, Kotlin's empty map is written like one with text keys.
            if (converter instanceof MapEntries
                    && in.hasToken(JsonToken.START_OBJECT)
                    && in.nextToken() == JsonToken.END_OBJECT) {
                return converter.fromSupported(List.of());
            }
            Object value = convertBack(converter, context.readValue(in, supportedType), type, context);
            if (LocalSqlValues.isUsedBy(converter)) {
                LocalSqlValues.moveToOwnZone((Date) value, in.getText());
            }
            return value;
        }
    }

    private static final class ConvertingKeySerializer extends JsonSerializer<Object> {
        private final Converter converter;

        ConvertingKeySerializer(Converter converter) {
            this.converter = converter;
        }

        @Override
        public void serialize(Object original, JsonGenerator out, SerializerProvider provider) throws IOException {
            Object key = LocalSqlValues.isUsedBy(converter)
                    ? LocalSqlValues.format((Date) original)
                    : convert(converter, original, out);
            provider.findKeySerializer(key.getClass(), null).serialize(key, out, provider);
        }
    }

    private static final class ConvertingKeyDeserializer extends KeyDeserializer {
        private final Converter converter;
        private final JavaType type;
        private final JavaType supportedType;

        ConvertingKeyDeserializer(Converter converter, JavaType type) {
            this.converter = converter;
            this.type = type;
            this.supportedType = converter.supportedType(type);
        }

        @Override
        public Object deserializeKey(String key, DeserializationContext context) throws IOException {
            Object supported = context.findKeyDeserializer(supportedType, null).deserializeKey(key, context);
            Object value = convertBack(converter, supported, type, context);
            if (LocalSqlValues.isUsedBy(converter)) {
                LocalSqlValues.moveToOwnZone((Date) value, key);
            }
            return value;
        }
    }

    private static final class SubclassRejector extends JsonSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator out, SerializerProvider provider) throws IOException {
            throw BeanClass.newSubclassRefusal(value);
        }
    }

    private static final class CheckingBeanSerializer extends JsonSerializer<Object> implements ResolvableSerializer {
        private final Class<?> type;

        private final JsonSerializer<Object> unchecked;

        CheckingBeanSerializer(Class<?> type, JsonSerializer<Object> unchecked) {
            this.type = type;

            this.unchecked = unchecked;
        }

        @Override
        public void resolve(SerializerProvider provider) throws JsonMappingException {
            if (unchecked instanceof ResolvableSerializer resolvable) {
                resolvable.resolve(provider);
            }
        }

        @Override
        public void serialize(Object value, JsonGenerator out, SerializerProvider provider) throws IOException {
            requireDeclaredClass(value);
            unchecked.serialize(value, out, provider);
        }

        @Override
        public void serializeWithType(Object value, JsonGenerator out, SerializerProvider provider, TypeSerializer tag)
                throws IOException {
            requireDeclaredClass(value);
            unchecked.serializeWithType(value, out, provider, tag);
        }

        private void requireDeclaredClass(Object value) {
            if (value.getClass() != type) {
                throw BeanClass.newSubclassRefusal(value);
            }
        }
    }
}
