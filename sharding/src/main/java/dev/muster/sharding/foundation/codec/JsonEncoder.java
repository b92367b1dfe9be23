package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ResolvableSerializer;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes any value that {@link WireCodec} can encode as JSON, with the same names. The declared type of the value is
 * not known here, so a subtype of a sealed type has its {@code "@type"} property wherever it occurs.
 */
public final class JsonEncoder {
    private static final SimpleModule TAGGING =
            new SimpleModule("muster-json").setSerializerModifier(new SubtypeTagger());

    private JsonEncoder() {}

    /** Writes a value to a JSON generator. */
    public static void write(JsonGenerator json, Object value) throws IOException {
        Mappers.ofValue(value).withModule(TAGGING).writeValue(json, value);
    }

    private static final class SubtypeTagger extends BeanSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        @SuppressWarnings("unchecked") // Jackson passes a serializer only values of its own type.
        public JsonSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription type, JsonSerializer<?> serializer) {
            Optional<Class<?>> parent = Stream.concat(
                            Stream.<Class<?>>ofNullable(type.getBeanClass().getSuperclass()),
                            Stream.of(type.getBeanClass().getInterfaces()))
                    .filter(WireNames::isSealedHierarchy)
                    .findFirst();
            return parent.isEmpty() || type.getType().isEnumType()
                    ? serializer
                    : new TaggedSerializer((JsonSerializer<Object>) serializer, parent.get());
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
}
