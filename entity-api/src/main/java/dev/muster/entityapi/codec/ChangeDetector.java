package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Wraps the decoder of a scalar or a collection, encodes its result again, and reports to {@link Decoded} if that is
 * not what was stored. Examples are a UUID that is read as text, and two elements that a set takes for one. What a
 * record's constructor then does with the result is the application's decision, and is not reported.
 *
 * <p>This is several times slower than plain decoding, so only the checks at startup use it.
 */
public final class ChangeDetector extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;
    private static final SimpleModule DETECTING = new SimpleModule().setDeserializerModifier(new Modifier());

    private static final class Modifier extends BeanDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> standard) {
            return SchemaDescriber.isScalar(bean.getBeanClass()) ? new ChangeDetector(standard) : standard;
        }

        @Override
        public JsonDeserializer<?> modifyArrayDeserializer(
                DeserializationConfig config, ArrayType type, BeanDescription bean, JsonDeserializer<?> standard) {
            return new ChangeDetector(standard);
        }

        @Override
        public JsonDeserializer<?> modifyCollectionDeserializer(
                DeserializationConfig config, CollectionType type, BeanDescription bean, JsonDeserializer<?> standard) {
            return new ChangeDetector(standard);
        }

        @Override
        public JsonDeserializer<?> modifyMapDeserializer(
                DeserializationConfig config, MapType type, BeanDescription bean, JsonDeserializer<?> standard) {
            return new ChangeDetector(standard);
        }
    }

    private ChangeDetector(JsonDeserializer<?> standard) {
        super(standard);
    }

    static ObjectReader readerFor(JavaType type) {
        return Mappers.of(type).withModule(DETECTING).readerFor(type);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> standard) {
        return new ChangeDetector(standard);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        TokenBuffer stored = context.bufferAsCopyOfValue(in);
        Object decoded = super.deserialize(stored.asParserOnFirstToken(), context);
        if (decoded != null && !isSame(WireCodec.readTree(stored.asParserOnFirstToken(), context), decoded)) {
            Objects.requireNonNull(Decoded.of(context))
                    .addChange("a value changes when it is read as "
                            + decoded.getClass().getSimpleName());
        }
        return decoded;
    }

    /** The elements of a collection and the values of a map have been checked by their own detectors. */
    private static boolean isSame(JsonNode stored, Object decoded) throws IOException {
        if (decoded instanceof Collection<?> elements) {
            return elements.size() == stored.size();
        } else if (decoded instanceof Map<?, ?> map) {
            Map<Object, Boolean> keys = new HashMap<>();
            map.keySet().forEach(key -> keys.put(key, true));
            return map.size() == stored.size()
                    && (map.isEmpty()
                            || map.keySet().iterator().next() instanceof UUID
                            || encode(keys, map.keySet().iterator().next()).properties().stream()
                                    .allMatch(entry -> stored.has(entry.getKey())));
        } else if (decoded.getClass().isArray() && stored.isArray()) {
            boolean isSame = true;
            for (int index = 0; index < stored.size() && !(decoded instanceof Object[]); index++) {
                isSame &= isSame(stored.get(index), Array.get(decoded, index));
            }
            return isSame;
        }
        JsonNode again = encode(decoded, decoded);
        if (stored.isNumber() && again.isNumber()) {
            return (isFinite(stored) && isFinite(again))
                    ? (stored.decimalValue().compareTo(again.decimalValue()) == 0
                            || new BigDecimal(stored.asText()).compareTo(new BigDecimal(again.asText())) == 0)
                    : stored.asText().equals(again.asText());
        }
        return stored.equals(again)
                || (again.isTextual() && !stored.isBinary() && stored.asText().equals(again.asText()))
                || (decoded instanceof UUID id && id.toString().equalsIgnoreCase(stored.asText()));
    }

    private static boolean isFinite(JsonNode number) {
        return !(number.isDouble() || number.isFloat()) || Double.isFinite(number.doubleValue());
    }

    private static JsonNode encode(Object value, Object sample) throws IOException {
        return WireCodec.readTree(Mappers.ofValue(sample).wire().writeValueAsBytes(value));
    }
}
