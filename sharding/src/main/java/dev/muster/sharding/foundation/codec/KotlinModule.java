package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson module that supports Kotlin's {@code Unit} and value classes. Jackson encodes data classes and objects
 * itself, from the fields that {@link WireCodec} selects, so a data class has the same bytes as a record with the same
 * components.
 */
final class KotlinModule extends SimpleModule {
    private static final long serialVersionUID = 1L;

    KotlinModule() {
        super("muster-kotlin");
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription description) {
                if (KotlinClass.isUnit(type.getRawClass())) {
                    return new UnitSerializer();
                }
                return KotlinValueClass.isValueClass(type.getRawClass()) ? new ValueClassSerializer(type) : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findBeanDeserializer(
                    JavaType type, DeserializationConfig config, BeanDescription description) {
                Class<?> raw = type.getRawClass();
                if (KotlinClass.isUnit(raw)) {
                    return new UnitDeserializer(raw);
                }
                return KotlinValueClass.isValueClass(raw) ? new ValueClassDeserializer(type) : null;
            }
        });
        context.addKeySerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription description) {
                return KotlinValueClass.isValueClass(type.getRawClass()) ? new ValueClassKeySerializer(type) : null;
            }
        });
        context.addKeyDeserializers((type, config, description) ->
                KotlinValueClass.isValueClass(type.getRawClass()) ? new ValueClassKeyDeserializer(type) : null);
    }

    private static final class UnitSerializer extends JsonSerializer<Object> {
        @Override
        public void serialize(Object unit, JsonGenerator out, SerializerProvider provider) throws IOException {
            out.writeNull();
        }
    }

    private static final class UnitDeserializer extends JsonDeserializer<Object> {
        private final Object unit;

        UnitDeserializer(Class<?> type) {
            try {
                this.unit = KotlinClass.of(type).create(new Object[0], new BitSet());
            } catch (ReflectiveOperationException impossible) {
                throw new LinkageError("kotlin.Unit has no instance", impossible);
            }
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
            in.skipChildren();
            return unit;
        }

        @Override
        public Object getNullValue(DeserializationContext context) {
            return unit;
        }
    }

    private static final class ValueClassSerializer extends JsonSerializer<Object> {
        private final KotlinValueClass valueClass;
        private final JavaType wrappedType;

        ValueClassSerializer(JavaType type) {
            this.valueClass = KotlinValueClass.of(type.getRawClass());
            this.wrappedType = valueClass.wrappedType(type);
        }

        @Override
        public void serialize(Object boxed, JsonGenerator out, SerializerProvider provider) throws IOException {
            Object value = valueClass.unwrap(boxed);
            if (WireNames.isSealedHierarchy(wrappedType.getRawClass())) {
                provider.findValueSerializer(value.getClass())
                        .serializeWithType(value, out, provider, provider.findTypeSerializer(wrappedType));
            } else {
                provider.findTypedValueSerializer(wrappedType, true, null).serialize(value, out, provider);
            }
        }
    }

    private static final class ValueClassDeserializer extends JsonDeserializer<Object> {
        private final KotlinValueClass valueClass;
        private final JavaType wrappedType;

        ValueClassDeserializer(JavaType type) {
            this.valueClass = KotlinValueClass.of(type.getRawClass());
            this.wrappedType = valueClass.wrappedType(type);
        }

        @Override
        public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return valueClass.wrap(context.readValue(in, wrappedType));
        }
    }

    private static final class ValueClassKeySerializer extends JsonSerializer<Object> {
        private final KotlinValueClass valueClass;

        ValueClassKeySerializer(JavaType type) {
            this.valueClass = KotlinValueClass.of(type.getRawClass());
        }

        @Override
        public void serialize(Object boxed, JsonGenerator out, SerializerProvider provider) throws IOException {
            Object key = valueClass.unwrap(boxed);
            provider.findKeySerializer(key.getClass(), null).serialize(key, out, provider);
        }
    }

    private static final class ValueClassKeyDeserializer extends KeyDeserializer {
        private final KotlinValueClass valueClass;
        private final JavaType wrappedType;

        ValueClassKeyDeserializer(JavaType type) {
            this.valueClass = KotlinValueClass.of(type.getRawClass());
            this.wrappedType = valueClass.wrappedType(type);
        }

        @Override
        public Object deserializeKey(String key, DeserializationContext context) throws IOException {
            return valueClass.wrap(
                    context.findKeyDeserializer(wrappedType, null).deserializeKey(key, context));
        }
    }
}
