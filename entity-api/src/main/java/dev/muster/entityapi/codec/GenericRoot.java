package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A value of a generic sealed type, such as {@code Result<Payment>}. At the root of a document, Jackson would drop the
 * type arguments, and so write a sealed argument without the name of its subtype.
 */
final class GenericRoot extends JsonSerializable.Base {
    private final JavaType type;
    private final Object value;

    private GenericRoot(JavaType type, Object value) {
        this.type = type;
        this.value = value;
    }

    /** Returns what to pass to the {@link ObjectWriter} of {@link #declaredType}. */
    static @Nullable Object wrap(JavaType type, @Nullable Object value) {
        return value != null && appliesTo(type) ? new GenericRoot(type, value) : value;
    }

    /** Returns the type for which to create the writer. */
    static JavaType declaredType(JavaType type) {
        return appliesTo(type) ? TypeFactory.defaultInstance().constructType(GenericRoot.class) : type;
    }

    private static boolean appliesTo(JavaType type) {
        return type.hasGenericTypes() && WireNames.isSealedHierarchy(type.getRawClass());
    }

    @Override
    public void serialize(JsonGenerator output, SerializerProvider provider) throws IOException {
        provider.findValueSerializer(provider.constructSpecializedType(type, value.getClass()), null)
                .serializeWithType(value, output, provider, provider.findTypeSerializer(type));
    }

    @Override
    public void serializeWithType(JsonGenerator output, SerializerProvider provider, TypeSerializer unused)
            throws IOException {
        serialize(output, provider);
    }
}
