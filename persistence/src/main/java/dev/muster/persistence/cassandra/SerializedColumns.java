package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.plugin.SerializedValue;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An {@link SerializedValue} value in the three columns that it has in every table. */
final class SerializedColumns {
    private SerializedColumns() {}

    /** Adds what stands in the columns; the bytes are not copied. */
    static void appendTo(List<@Nullable Object> values, SerializedValue serialized) {
        byte[] bytes = serialized.bytes();
        values.add(serialized.serializerId());
        values.add(serialized.manifest());
        values.add(bytes == null ? null : ByteBuffer.wrap(bytes));
    }

    /** What stands in three columns, the first of which is given. */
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
