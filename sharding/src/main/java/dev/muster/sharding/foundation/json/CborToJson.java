package dev.muster.sharding.foundation.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.WireCodec;
import dev.muster.sharding.foundation.schema.ValueShape;
import dev.muster.sharding.foundation.schema.ValueShape.Scalar;
import dev.muster.sharding.foundation.schema.ValueShape.Union;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.UUID;

/**
 * Writes an encoded value as JSON. The shape supplies what the encoding does not show, such as which bytes are a UUID.
 */
final class CborToJson {
    private static final JsonFactory FACTORY = new JsonFactory();

    private final JsonGenerator out;
    private final boolean omitsNulls;

    private CborToJson(JsonGenerator out, boolean omitsNulls) {
        this.out = out;
        this.omitsNulls = omitsNulls;
    }

    /** Returns one line of JSON in UTF-8. */
    static byte[] convert(ValueShape shape, Cbor encoded, boolean omitsNulls) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = FACTORY.createGenerator(bytes)) {
            new CborToJson(out, omitsNulls).write(shape, WireCodec.readTree(encoded.bytes()));
        } catch (IOException e) {
            throw new UnserializableMessage("failed to write a value as JSON: " + e.getMessage(), e);
        }
        return bytes.toByteArray();
    }

    private void write(ValueShape shape, JsonNode value) throws IOException {
        if (value.isNull()) {
            out.writeNull();
        } else if (shape instanceof ValueShape.OrNull nullable) {
            write(nullable.value(), value);
        } else if (shape instanceof Scalar scalar) {
            writeScalar(scalar, value);
        } else if (shape instanceof ValueShape.Sequence sequence) {
            out.writeStartArray();
            for (JsonNode element : value) {
                write(sequence.element(), element);
            }
            out.writeEndArray();
        } else if (shape instanceof ValueShape.Dictionary dictionary) {
            out.writeStartObject();
            for (Map.Entry<String, JsonNode> entry : value.properties()) {
                out.writeFieldName(entry.getKey());
                write(dictionary.value(), entry.getValue());
            }
            out.writeEndObject();
        } else if (shape instanceof ValueShape.Struct struct) {
            out.writeStartObject();
            writeProperties(struct, value);
            out.writeEndObject();
        } else if (shape instanceof Union union) {
            writeVariant(union, value);
        } else if (shape instanceof ValueShape.Text text && text.type() == OffsetDateTime.class) {
            // OffsetDateTime.toString omits zero seconds, which RFC 3339 requires.
            out.writeString(DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(OffsetDateTime.parse(value.asText())));
        } else {
            out.writeString(value.asText());
        }
    }

    private void writeScalar(Scalar scalar, JsonNode value) throws IOException {
        switch (scalar) {
            case VOID -> out.writeNull();
            case BOOLEAN -> out.writeBoolean(value.booleanValue());
            case BYTE, SHORT, INT, LONG, BIG_INTEGER -> {
                if (value.canConvertToLong()
                        && value.longValue() >= -JsonNumbers.MAX_SAFE_INTEGER
                        && value.longValue() <= JsonNumbers.MAX_SAFE_INTEGER) {
                    out.writeNumber(value.longValue());
                } else {
                    out.writeString(value.asText());
                }
            }
            case FLOAT -> out.writeNumber(value.floatValue());
            case DOUBLE -> out.writeNumber(value.doubleValue());
            case BIG_DECIMAL -> out.writeString(value.decimalValue().toString());
            case BYTES -> out.writeBinary(value.binaryValue());
            case UUID -> {
                ByteBuffer bits = ByteBuffer.wrap(value.binaryValue());
                out.writeString(new UUID(bits.getLong(), bits.getLong()).toString());
            }
            case CHARACTER, STRING -> out.writeString(value.asText());
        }
    }

    /** An enum is encoded as an array of its name and its constant, and a record as an object. */
    private void writeVariant(Union union, JsonNode value) throws IOException {
        String name = (value.isArray() ? value.path(0) : value.path(Union.TYPE_PROPERTY)).asText();
        out.writeStartObject();
        out.writeStringField(Union.TYPE_PROPERTY, name);
        if (union.variants().get(name) instanceof ValueShape.Struct struct) {
            writeProperties(struct, value);
        } else {
            out.writeStringField(Union.ENUM_PROPERTY, value.path(1).asText());
        }
        out.writeEndObject();
    }

    private void writeProperties(ValueShape.Struct struct, JsonNode object) throws IOException {
        for (Map.Entry<String, ValueShape.Property> property :
                struct.properties().entrySet()) {
            JsonNode value = object.get(property.getKey());
            if (value != null
                    && !(omitsNulls && value.isNull() && property.getValue().isNullByDefault())) {
                out.writeFieldName(property.getKey());
                write(property.getValue().shape(), value);
            }
        }
    }
}
