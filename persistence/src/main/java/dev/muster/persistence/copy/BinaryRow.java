package dev.muster.persistence.copy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Builds one row in the binary format of PostgreSQL's {@code COPY}, byte for byte as the server returns it. */
final class BinaryRow {
    private static final int BIGINT_OID = 20;
    private static final int SMALLINT_OID = 21;
    private static final long POSTGRESQL_EPOCH_MILLIS =
            Instant.parse("2000-01-01T00:00:00Z").toEpochMilli();

    private final ByteArrayOutputStream fields = new ByteArrayOutputStream(256);
    private short fieldCount;

    BinaryRow bytes(byte @Nullable [] value) {
        fieldCount++;
        fields.writeBytes(
                ByteBuffer.allocate(4).putInt(value == null ? -1 : value.length).array());
        if (value != null) {
            fields.writeBytes(value);
        }
        return this;
    }

    BinaryRow bigint(long value) {
        return bytes(ByteBuffer.allocate(8).putLong(value).array());
    }

    BinaryRow smallint(short value) {
        return bytes(ByteBuffer.allocate(2).putShort(value).array());
    }

    BinaryRow bool(boolean value) {
        return bytes(new byte[] {(byte) (value ? 1 : 0)});
    }

    BinaryRow timestamp(long epochMillis) {
        return bigint((epochMillis - POSTGRESQL_EPOCH_MILLIS) * 1000);
    }

    BinaryRow bigintArray(long onlyElement) {
        return bytes(arrayOfOne(BIGINT_OID, 8).putLong(onlyElement).array());
    }

    BinaryRow smallintArray(short onlyElement) {
        return bytes(arrayOfOne(SMALLINT_OID, 2).putShort(onlyElement).array());
    }

    byte[] toBytes() {
        return ByteBuffer.allocate(2 + fields.size())
                .putShort(fieldCount)
                .put(fields.toByteArray())
                .array();
    }

    /** An array starts with its dimensions, a flag for nulls, its element type, its length and its first index. */
    private static ByteBuffer arrayOfOne(int elementOid, int elementBytes) {
        return ByteBuffer.allocate(24 + elementBytes)
                .putInt(1)
                .putInt(0)
                .putInt(elementOid)
                .putInt(1)
                .putInt(1)
                .putInt(elementBytes);
    }
}
