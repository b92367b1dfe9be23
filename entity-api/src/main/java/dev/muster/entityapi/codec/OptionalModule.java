package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import com.fasterxml.jackson.databind.ser.std.ReferenceTypeSerializer;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import com.fasterxml.jackson.databind.type.ReferenceType;
import com.fasterxml.jackson.databind.type.TypeBindings;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson module that encodes an {@code Optional} as its value, or as null if it is empty. A component can
 * therefore change to or from {@code Optional} between releases.
 */
final class OptionalModule extends SimpleModule {
    private static final long serialVersionUID = 1L;

    private static final Map<Class<?>, Class<?>> BOXED_TYPES = Map.of(
            OptionalInt.class, Integer.class, OptionalLong.class, Long.class, OptionalDouble.class, Double.class);

    OptionalModule() {
        super("muster-optionals");
        registerPrimitiveOptional(
                OptionalInt.class,
                number -> number.isPresent() ? number.getAsInt() : null,
                OptionalInt.empty(),
                number -> OptionalInt.of((int) number));
        registerPrimitiveOptional(
                OptionalLong.class,
                number -> number.isPresent() ? number.getAsLong() : null,
                OptionalLong.empty(),
                number -> OptionalLong.of((long) number));
        registerPrimitiveOptional(
                OptionalDouble.class,
                number -> number.isPresent() ? number.getAsDouble() : null,
                OptionalDouble.empty(),
                number -> OptionalDouble.of((double) number));
    }

    static boolean isEmptyOptional(Object value) {
        return List.of(Optional.empty(), OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty())
                .contains(value);
    }

    static boolean isOptional(Class<?> type) {
        return type == Optional.class || BOXED_TYPES.containsKey(type);
    }

    /**
     * Returns the type of the value in an {@code Optional} or one of its primitive variants; null for any other type.
     */
    static @Nullable JavaType valueTypeOf(JavaType type) {
        Class<?> number = BOXED_TYPES.get(type.getRawClass());
        if (number != null) {
            return WireCodec.typeFactory().constructType(number);
        }
        return type.hasRawClass(Optional.class) ? type.getContentType() : null;
    }

    @Override
    public void setupModule(SetupContext context) {
        super.setupModule(context);
        context.addTypeModifier(new TypeModifier() {
            @Override
            public JavaType modifyType(JavaType type, Type declared, TypeBindings bindings, TypeFactory factory) {
                return type.hasRawClass(Optional.class) && !type.isReferenceType()
                        ? ReferenceType.upgradeFrom(type, type.containedTypeOrUnknown(0))
                        : type;
            }
        });
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findReferenceSerializer(
                    SerializationConfig config,
                    ReferenceType type,
                    BeanDescription description,
                    TypeSerializer family,
                    JsonSerializer<Object> content) {
                return type.hasRawClass(Optional.class) ? new OptionalSerializer(type, family, content) : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findReferenceDeserializer(
                    ReferenceType type,
                    DeserializationConfig config,
                    BeanDescription description,
                    TypeDeserializer family,
                    JsonDeserializer<?> content) {
                return type.hasRawClass(Optional.class) ? new OptionalDeserializer(type, family, content) : null;
            }
        });
    }

    private <T> void registerPrimitiveOptional(
            Class<T> type, Function<T, @Nullable Number> toNumber, T empty, Function<Object, T> fromNumber) {
        addSerializer(type, new StdScalarSerializer<T>(type) {
            @Override
            public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
                provider.defaultSerializeValue(toNumber.apply(value), out);
            }
        });
        addDeserializer(type, new StdScalarDeserializer<T>(type) {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                return fromNumber.apply(context.readValue(in, BOXED_TYPES.get(type)));
            }

            @Override
            public T getNullValue(DeserializationContext context) {
                return empty;
            }
        });
    }

    private static final class OptionalSerializer extends ReferenceTypeSerializer<Optional<?>> {
        private static final long serialVersionUID = 1L;

        OptionalSerializer(
                ReferenceType type, @Nullable TypeSerializer family, @Nullable JsonSerializer<Object> content) {
            super(type, false, family, content);
        }

        private OptionalSerializer(
                OptionalSerializer base,
                BeanProperty property,
                TypeSerializer family,
                JsonSerializer<?> content,
                NameTransformer unwrapper,
                Object suppressed,
                boolean suppressesNull) {
            super(base, property, family, content, unwrapper, suppressed, suppressesNull);
        }

        @Override
        protected ReferenceTypeSerializer<Optional<?>> withResolved(
                BeanProperty property, TypeSerializer family, JsonSerializer<?> content, NameTransformer unwrapper) {
            return new OptionalSerializer(
                    this, property, family, content, unwrapper, _suppressableValue, _suppressNulls);
        }

        @Override
        public ReferenceTypeSerializer<Optional<?>> withContentInclusion(Object suppressed, boolean suppressesNull) {
            return new OptionalSerializer(
                    this, _property, _valueTypeSerializer, _valueSerializer, _unwrapper, suppressed, suppressesNull);
        }

        @Override
        protected boolean _isValuePresent(Optional<?> value) {
            return value.isPresent();
        }

        @Override
        protected Object _getReferenced(Optional<?> value) {
            return value.orElseThrow();
        }

        @Override
        protected @Nullable Object _getReferencedIfPresent(Optional<?> value) {
            return value.orElse(null);
        }
    }

    private static final class OptionalDeserializer extends ReferenceTypeDeserializer<Optional<?>> {
        private static final long serialVersionUID = 1L;

        OptionalDeserializer(JavaType type, @Nullable TypeDeserializer family, @Nullable JsonDeserializer<?> content) {
            super(type, null, family, content);
        }

        @Override
        protected ReferenceTypeDeserializer<Optional<?>> withResolved(
                TypeDeserializer family, JsonDeserializer<?> content) {
            return new OptionalDeserializer(_fullType, family, content);
        }

        @Override
        public Optional<?> getNullValue(DeserializationContext context) {
            return Optional.empty();
        }

        @Override
        public Optional<?> referenceValue(Object content) {
            return Optional.ofNullable(content);
        }

        @Override
        public Object getReferenced(Optional<?> reference) {
            return reference.orElseThrow();
        }

        @Override
        public Optional<?> updateReference(Optional<?> reference, Object content) {
            return referenceValue(content);
        }
    }
}
