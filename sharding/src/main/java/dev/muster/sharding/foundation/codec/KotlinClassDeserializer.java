package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.ResolvableDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import dev.muster.sharding.foundation.codec.Component.Presence;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a Kotlin data class or object. A missing property takes its default, or else null if it is nullable. A stored
 * null counts as missing for a non-null property.
 */
final class KotlinClassDeserializer extends JsonDeserializer<Object> implements ResolvableDeserializer {
    private final JavaType type;
    private final KotlinClass kotlinClass;
    private final List<Component> components;
    private final Map<String, Integer> indexByName = new HashMap<>();
    /**
     * One for each component. Filled by {@link #resolve}, which Jackson calls before it shares this deserializer
     * between threads.
     */
    private final List<JsonDeserializer<Object>> deserializers = new ArrayList<>();

    KotlinClassDeserializer(JavaType type) {
        this.type = type;
        this.kotlinClass = KotlinClass.of(type.getRawClass());
        this.components = kotlinClass.components();
        components.forEach(component -> indexByName.put(WireNames.nameOf(component), indexByName.size()));
    }

    @Override
    public void resolve(DeserializationContext context) throws JsonMappingException {
        for (Component component : components) {
            deserializers.add(context.findRootValueDeserializer(component.resolveType(type)));
        }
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
        BitSet missing = new BitSet();
        missing.set(0, arguments.length);
        for (; token == JsonToken.FIELD_NAME; token = in.nextToken()) {
            String name = in.currentName();
            Integer index = indexByName.get(name);
            boolean isNull = in.nextToken() == JsonToken.VALUE_NULL;
            if (index == null) {
                context.handleUnknownProperty(in, this, type.getRawClass(), name);
            } else if (!isNull) {
                try {
                    arguments[index] = deserializers.get(index).deserialize(in, context);
                } catch (JsonMappingException failure) {
                    failure.prependPath(type.getRawClass(), name);
                    throw failure;
                }
                missing.clear(index);
            } else if (acceptsNull(components.get(index))) {
                arguments[index] = deserializers.get(index).getNullValue(context);
                missing.clear(index);
            }
        }
        return createInstance(arguments, missing, in, context);
    }

    /**
     * Returns whether a stored null is a valid value of the property: null itself, an empty {@code Optional} or
     * {@code Unit}.
     */
    private static boolean acceptsNull(Component component) {
        return component.presence() == Presence.NULLABLE
                || OptionalModule.isOptional(component.field().getType());
    }

    private Object createInstance(
            @Nullable Object[] arguments, BitSet missing, JsonParser in, DeserializationContext context)
            throws IOException {
        for (int index = missing.nextSetBit(0); index >= 0; index = missing.nextSetBit(index + 1)) {
            Component component = components.get(index);
            if (component.presence() == Presence.REQUIRED) {
                throw MismatchedInputException.from(
                        in,
                        type,
                        "there is no value for the property " + component.name() + " of "
                                + WireNames.displayName(type.getRawClass())
                                + "; give it a default, or make it nullable");
            }
            if (!kotlinClass.hasDefault(index)) {
                arguments[index] = deserializers.get(index).getNullValue(context);
                missing.clear(index);
            }
        }
        try {
            return kotlinClass.create(arguments, missing);
        } catch (ReflectiveOperationException failure) {
            throw context.instantiationException(
                    type.getRawClass(), Objects.requireNonNullElse(failure.getCause(), failure));
        }
    }
}
