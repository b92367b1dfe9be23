package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the constant {@code UNRECOGNIZED} of a Protobuf enum out of the store. It stands for any number that this release
 * lacks, so no release could tell afterward which one it was.
 */
final class UnrecognizedConstants extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    /** The library is optional, so its interface is found by name. */
    private static final String PROTOBUF_ENUM = "com.google.protobuf.Internal$EnumLite";

    /** Returns a writer that fails at such a constant. */
    static ObjectWriter refusing(ObjectWriter writer) {
        return writer.withAttribute(UnrecognizedConstants.class, true);
    }

    @Override
    public JsonSerializer<?> modifyEnumSerializer(
            SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> standard) {
        return guard(type, standard);
    }

    @Override
    public JsonSerializer<?> modifyKeySerializer(
            SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> standard) {
        return guard(type, standard);
    }

    @SuppressWarnings("unchecked") // Jackson passes a serializer only values of its own type.
    private static JsonSerializer<?> guard(JavaType type, JsonSerializer<?> standard) {
        Class<?> raw = type.getRawClass();
        Object placeholder = raw.isEnum() && isProtobufEnum(raw) ? findPlaceholder(raw) : null;
        return placeholder == null ? standard : new Guard(placeholder, (JsonSerializer<Object>) standard);
    }

    private static boolean isProtobufEnum(Class<?> type) {
        for (Class<?> implemented : type.getInterfaces()) {
            if (implemented.getName().equals(PROTOBUF_ENUM) || isProtobufEnum(implemented)) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable Object findPlaceholder(Class<?> type) {
        for (Object constant : type.getEnumConstants()) {
            if (!ProtobufDescriptors.hasNumber(constant)) {
                return constant;
            }
        }
        return null;
    }

    private static final class Guard extends JsonSerializer<Object> {
        private final Object placeholder;
        private final JsonSerializer<Object> standard;

        Guard(Object placeholder, JsonSerializer<Object> standard) {
            this.placeholder = placeholder;
            this.standard = standard;
        }

        @Override
        public void serialize(Object constant, JsonGenerator out, SerializerProvider provider) throws IOException {
            requireRecognized(constant, out, provider);
            standard.serialize(constant, out, provider);
        }

        @Override
        public void serializeWithType(
                Object constant, JsonGenerator out, SerializerProvider provider, TypeSerializer tag)
                throws IOException {
            requireRecognized(constant, out, provider);
            standard.serializeWithType(constant, out, provider, tag);
        }

        private void requireRecognized(Object constant, JsonGenerator out, SerializerProvider provider)
                throws JsonMappingException {
            if (constant.equals(placeholder) && provider.getAttribute(UnrecognizedConstants.class) != null) {
                throw JsonMappingException.from(
                        out,
                        "it has " + constant.getClass().getSimpleName() + "." + constant
                                + ", which stands for a Protobuf value that this release lacks and would be lost;"
                                + " reject the request, or store the number or the whole message");
            }
        }
    }
}
