package dev.muster.sharding.foundation.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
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
import java.util.UUID;

/**
 * Writes an encoded value as JSON. The shape supplies what the encoding does not show, such as which bytes are a UUID.
 * It copies token by token, because a tree would take many times the size of the value.
 */
final class CborToJson {
    private static final JsonFactory FACTORY = new JsonFactory();

    private final JsonParser in;
    private final JsonGenerator out;
    private final boolean omitsNulls;

    private CborToJson(JsonParser in, JsonGenerator out, boolean omitsNulls) {
        this.in = in;
        this.out = out;
        this.omitsNulls = omitsNulls;
    }

    /** Returns one line of JSON in UTF-8. */
    static byte[] convert(ValueShape shape, Cbor encoded, boolean omitsNulls) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonParser in = WireCodec.createParser(encoded.bytes());
                JsonGenerator out = FACTORY.createGenerator(bytes)) {
            in.nextToken();
            new CborToJson(in, out, omitsNulls).write(shape);
        } catch (IOException e) {
            throw new UnserializableMessage("failed to write a value as JSON: " + e.getMessage(), e);
        }
        return bytes.toByteArray();
    }

    /** Writes the value that begins at the current token. */
    private void write(ValueShape shape) throws IOException {
        if (!in.hasCurrentToken()) {
            throw new IOException("its encoding does not match its type");
        } else if (in.hasToken(JsonToken.VALUE_NULL)) {
            out.writeNull();
        } else if (shape instanceof ValueShape.OrNull nullable) {
            write(nullable.value());
        } else if (shape instanceof Scalar scalar) {
            writeScalar(scalar);
        } else if (shape instanceof ValueShape.Sequence sequence) {
            out.writeStartArray();
            if (in.isExpectedStartArrayToken()) {
                while (in.nextToken() != JsonToken.END_ARRAY) {
                    write(sequence.element());
                }
            }
            out.writeEndArray();
        } else if (shape instanceof ValueShape.Dictionary dictionary) {
            out.writeStartObject();
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                out.writeFieldName(in.currentName());
                in.nextToken();
                write(dictionary.value());
            }
            out.writeEndObject();
        } else if (shape instanceof ValueShape.Struct struct) {
            out.writeStartObject();
            writeProperties(struct);
            out.writeEndObject();
        } else if (shape instanceof Union union) {
            writeVariant(union);
        } else if (shape instanceof ValueShape.Text text && text.type() == OffsetDateTime.class) {
            // OffsetDateTime.toString omits zero seconds, which RFC 3339 requires.
            out.writeString(DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(OffsetDateTime.parse(in.getText())));
        } else {
            out.writeString(in.getText());
        }
    }

    private void writeScalar(Scalar scalar) throws IOException {
        switch (scalar) {
            case VOID -> {
                in.skipChildren();
                out.writeNull();
            }
            case BOOLEAN -> out.writeBoolean(in.getBooleanValue());
            case BYTE, SHORT, INT, LONG, BIG_INTEGER -> writeInteger();
            case FLOAT -> out.writeNumber(in.getFloatValue());
            case DOUBLE -> out.writeNumber(in.getDoubleValue());
            case BIG_DECIMAL -> out.writeString(in.getDecimalValue().toString());
            case BYTES -> out.writeBinary(in.getBinaryValue());
            case UUID -> {
                ByteBuffer bits = ByteBuffer.wrap(in.getBinaryValue());
                out.writeString(new UUID(bits.getLong(), bits.getLong()).toString());
            }
            case CHARACTER, STRING -> out.writeString(in.getText());
        }
    }

    private void writeInteger() throws IOException {
        if (in.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                && in.getBigIntegerValue().bitLength() >= Long.SIZE) {
            out.writeString(in.getBigIntegerValue().toString());
            return;
        }
        long value = in.getLongValue();
        if (value >= -JsonNumbers.MAX_SAFE_INTEGER && value <= JsonNumbers.MAX_SAFE_INTEGER) {
            out.writeNumber(value);
        } else {
            out.writeString(Long.toString(value));
        }
    }

    /** An enum is encoded as an array of its name and its constant, and a record as an object that starts with its name. */
    private void writeVariant(Union union) throws IOException {
        in.nextValue();
        String name = in.getText();
        out.writeStartObject();
        out.writeStringField(Union.TYPE_PROPERTY, name);
        if (union.variants().get(name) instanceof ValueShape.Struct struct) {
            writeProperties(struct);
        } else {
            in.nextToken();
            out.writeStringField(Union.ENUM_PROPERTY, in.getText());
            in.nextToken();
        }
        out.writeEndObject();
    }

    /** Writes the remaining properties of the current object. */
    private void writeProperties(ValueShape.Struct struct) throws IOException {
        while (in.nextToken() == JsonToken.FIELD_NAME) {
            String name = in.currentName();
            ValueShape.Property property = struct.properties().get(name);
            boolean isNull = in.nextToken() == JsonToken.VALUE_NULL;
            if (property == null || (omitsNulls && isNull && property.isNullByDefault())) {
                in.skipChildren();
            } else {
                out.writeFieldName(name);
                write(property.shape());
            }
        }
    }
}
