package dev.muster.sharding.pekko;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.protobufv3.internal.ByteString;
import org.apache.pekko.protobufv3.internal.CodedInputStream;
import org.apache.pekko.protobufv3.internal.UnknownFieldSet;

/** A Protocol Buffers message that is read by field number, without a schema, using Pekko's shaded library. */
public final class ProtobufMessage {
    private final UnknownFieldSet fields;

    private ProtobufMessage(UnknownFieldSet fields) {
        this.fields = fields;
    }

    /** Parses the rest of the stream. */
    public static ProtobufMessage parse(InputStream in) throws IOException {
        return new ProtobufMessage(UnknownFieldSet.parseFrom(in));
    }

    /** Skips one length-prefixed message. */
    public static void skipDelimited(InputStream in) throws IOException {
        UnknownFieldSet.newBuilder().mergeDelimitedFrom(in);
    }

    public boolean hasField(int field) {
        return fields.hasField(field);
    }

    /** Returns 0 for an absent field. */
    public int readInt(int field) {
        List<Long> values = fields.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.get(0).intValue();
    }

    public List<Integer> readPackedInts(int field) throws IOException {
        List<Integer> values = new ArrayList<>();
        for (ByteString packed : fields.getField(field).getLengthDelimitedList()) {
            CodedInputStream in = packed.newCodedInput();
            while (!in.isAtEnd()) {
                values.add(in.readInt32());
            }
        }
        return values;
    }

    public List<ProtobufMessage> readMessages(int field) throws IOException {
        List<ProtobufMessage> messages = new ArrayList<>();
        for (ByteString bytes : fields.getField(field).getLengthDelimitedList()) {
            messages.add(new ProtobufMessage(UnknownFieldSet.parseFrom(bytes)));
        }
        return messages;
    }
}
