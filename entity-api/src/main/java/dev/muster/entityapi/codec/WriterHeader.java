package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.entityapi.schema.UnreadComponent;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32;

/**
 * What the writer of a value reports to a reader that does not have its schema. The header precedes the value as CBOR
 * tags with four bytes, which all versions of Muster skip.
 *
 * @param isMarked whether the value has its {@link PresenceMarks}, or the element of a set has a note. That is false
 *     for what 439c92586 has written
 * @param foreignFields the hashes of the Protobuf fields and constants in the value that the writer did not know either
 */
record WriterHeader(boolean isMarked, Set<Integer> foreignFields) {
    private static final byte TAG = (byte) 0xda;
    private static final int TAG_BYTES = 5;

    /** Stands for {@link #isMarked}. Each greater tag is the hash of a field. */
    private static final int MARKED = 1 << 30;

    static Cbor prepend(boolean isMarked, List<UnreadComponent> foreignFields, Cbor value) {
        int[] hashes = foreignFields.stream()
                .mapToInt(WriterHeader::hashOf)
                .distinct()
                .sorted()
                .toArray();
        ByteBuffer out = ByteBuffer.allocate(TAG_BYTES * (hashes.length + (isMarked ? 1 : 0)) + value.size());
        if (isMarked) {
            out.put(TAG).putInt(MARKED);
        }
        for (int hash : hashes) {
            out.put(TAG).putInt(hash);
        }
        out.put(value.bytes());
        return new Cbor(out.array());
    }

    static WriterHeader of(Cbor encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded.bytes());
        Set<Integer> tags = new HashSet<>();
        while (in.remaining() > TAG_BYTES && in.get() == TAG) {
            tags.add(in.getInt());
        }
        return new WriterHeader(tags.remove(MARKED), tags);
    }

    boolean isForeign(UnreadComponent field) {
        return foreignFields.contains(hashOf(field));
    }

    private static int hashOf(UnreadComponent field) {
        CRC32 checksum = new CRC32();
        checksum.update((field.recordName() + field.name()).getBytes(UTF_8));
        return MARKED + 1 + (int) (checksum.getValue() % (MARKED - 1));
    }
}
