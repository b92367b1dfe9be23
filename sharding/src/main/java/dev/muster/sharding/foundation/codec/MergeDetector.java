package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.Set;

/**
 * Decodes a set, and fails if it ends up with fewer elements than were stored. A schema cannot show that if the
 * elements have their own {@code equals} or {@code compareTo}. Only the release check decodes this way.
 */
final class MergeDetector extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    private static final SimpleModule DETECTING = new SimpleModule().setDeserializerModifier(new SetModifier());

    private static final class SetModifier extends BeanDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonDeserializer<?> modifyCollectionDeserializer(
                DeserializationConfig config, CollectionType type, BeanDescription bean, JsonDeserializer<?> standard) {
            return type.isTypeOrSubTypeOf(Set.class) ? new MergeDetector(standard) : standard;
        }
    }

    private MergeDetector(JsonDeserializer<?> standard) {
        super(standard);
    }

    static ObjectReader readerFor(JavaType type) {
        return Mappers.of(type).withModule(DETECTING).readerFor(type);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> standard) {
        return new MergeDetector(standard);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        TokenBuffer stored = context.bufferAsCopyOfValue(in);
        Object decoded = super.deserialize(stored.asParserOnFirstToken(), context);
        if (decoded instanceof Set<?> set && set.size() < countElements(stored.asParserOnFirstToken())) {
            throw JsonMappingException.from(in, "distinct elements of a set are read as one");
        }
        return decoded;
    }

    private static int countElements(JsonParser array) throws IOException {
        int count = 0;
        for (JsonToken token = array.nextToken(); token != null && !token.isStructEnd(); token = array.nextToken()) {
            array.skipChildren();
            count++;
        }
        return count;
    }
}
