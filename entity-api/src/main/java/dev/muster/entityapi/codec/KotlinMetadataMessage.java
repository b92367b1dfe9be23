package dev.muster.entityapi.codec;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A Protocol Buffers message that is read by field number, without a schema. It uses no library, because the Java client
 * reads Kotlin's metadata too, and has neither Protocol Buffers nor Pekko's shaded copy.
 */
final class KotlinMetadataMessage {
    private static final int VARINT = 0;
    private static final int FIXED_64 = 1;
    private static final int LENGTH_DELIMITED = 2;
    private static final int FIXED_32 = 5;

    private final Map<Integer, Integer> ints = new HashMap<>();
    private final Map<Integer, List<byte[]>> sections = new HashMap<>();

    private KotlinMetadataMessage() {}

    /** Parses the rest of the stream. */
    static KotlinMetadataMessage parse(ByteArrayInputStream in) throws IOException {
        KotlinMetadataMessage message = new KotlinMetadataMessage();
        while (in.available() > 0) {
            int tag = readVarint(in);
            switch (tag & 7) {
                case VARINT -> message.ints.putIfAbsent(tag >>> 3, readVarint(in));
                case LENGTH_DELIMITED ->
                    message.sections
                            .computeIfAbsent(tag >>> 3, field -> new ArrayList<>())
                            .add(readDelimited(in));
                case FIXED_64 -> in.skipNBytes(Long.BYTES);
                case FIXED_32 -> in.skipNBytes(Integer.BYTES);
                default -> throw new IOException("unsupported wire type " + (tag & 7));
            }
        }
        return message;
    }

    /** Skips one length-prefixed message. */
    static void skipDelimited(ByteArrayInputStream in) throws IOException {
        in.skipNBytes(readVarint(in));
    }

    private static byte[] readDelimited(ByteArrayInputStream in) throws IOException {
        int length = readVarint(in);
        if (length < 0 || length > in.available()) {
            throw new EOFException("a field is longer than its message");
        }
        return in.readNBytes(length);
    }

    /** Returns the lower 32 bits. */
    private static int readVarint(ByteArrayInputStream in) throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && in.available() > 0; shift += 7) {
            int next = in.read();
            value |= (next & 0x7FL) << shift;
            if (next < 0x80) {
                return (int) value;
            }
        }
        throw new EOFException("a number does not end");
    }

    boolean hasField(int field) {
        return ints.containsKey(field) || sections.containsKey(field);
    }

    /** Returns 0 for an absent field. */
    int readInt(int field) {
        return ints.getOrDefault(field, 0);
    }

    List<Integer> readPackedInts(int field) throws IOException {
        List<Integer> values = new ArrayList<>();
        for (byte[] packed : sections.getOrDefault(field, List.of())) {
            for (ByteArrayInputStream in = new ByteArrayInputStream(packed); in.available() > 0; ) {
                values.add(readVarint(in));
            }
        }
        return values;
    }

    List<KotlinMetadataMessage> readMessages(int field) throws IOException {
        List<KotlinMetadataMessage> messages = new ArrayList<>();
        for (byte[] bytes : sections.getOrDefault(field, List.of())) {
            messages.add(parse(new ByteArrayInputStream(bytes)));
        }
        return messages;
    }
}
