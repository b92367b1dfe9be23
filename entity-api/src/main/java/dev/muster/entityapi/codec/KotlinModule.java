package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson module that supports Kotlin's {@code Unit}. Jackson encodes data classes and objects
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
                return KotlinClass.isUnit(type.getRawClass()) ? new UnitSerializer() : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findBeanDeserializer(
                    JavaType type, DeserializationConfig config, BeanDescription description) {
                Class<?> raw = type.getRawClass();
                return KotlinClass.isUnit(raw) ? new UnitDeserializer(raw) : null;
            }
        });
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
}
