package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.store.SerializedValue;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Maps an {@link SerializedValue} to and from its three adjacent columns: serializer id, manifest and payload. */
final class SerializedColumns {
    private SerializedColumns() {}

    /** Appends the three bind values. The payload is wrapped, not copied. */
    static void appendTo(List<@Nullable Object> values, SerializedValue serialized) {
        byte[] bytes = serialized.bytes();
        values.add(serialized.serializerId());
        values.add(serialized.manifest());
        values.add(bytes == null ? null : ByteBuffer.wrap(bytes));
    }

    /** Reads the value from the three columns that start at {@code firstColumn}. */
    static SerializedValue read(Row row, String firstColumn) {
        int first = row.getColumnDefinitions().firstIndexOf(firstColumn);
        ByteBuffer payload = row.getByteBuffer(first + 2);
        if (payload == null) {
            return SerializedValue.ABSENT;
        }
        byte[] bytes = new byte[payload.remaining()];
        payload.get(bytes);
        return new SerializedValue(row.getInt(first), row.getString(first + 1), bytes);
    }
}
