package dev.muster.persistence.plugin;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;
import scala.Option;

/** A value as Pekko's serialization wrote it: three columns. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record SerializedValue(
        @Nullable Integer serializerId, @Nullable String manifest, byte @Nullable [] bytes) {
    /** What stands in the columns of a value that is absent. */
    public static final SerializedValue ABSENT = new SerializedValue(null, null, null);

    /** Encodes a value; throws whatever its serializer throws, also if there is none. */
    public static SerializedValue serialize(Serialization serialization, Object value) {
        Serializer serializer = serialization.findSerializerFor(value);
        byte[] bytes = serialization.serialize(value).get();
        return new SerializedValue(serializer.identifier(), Serializers.manifestFor(serializer, value), bytes);
    }

    /** The same for the metadata of an event or a snapshot, which mostly has none. */
    public static SerializedValue serializeMetadata(Serialization serialization, Option<Object> metadata) {
        return metadata.isEmpty() ? ABSENT : serialize(serialization, metadata.get());
    }

    /** Decodes the value in three columns, the first of which is given; null if it is absent. */
    public static @Nullable Object readAndDeserialize(Serialization serialization, ResultSet row, int firstColumn)
            throws SQLException {
        return fromColumns(row, firstColumn).deserialize(serialization);
    }

    /** What stands in three columns, the first of which is given. */
    public static SerializedValue fromColumns(ResultSet row, int firstColumn) throws SQLException {
        byte[] bytes = row.getBytes(firstColumn + 2);
        return bytes == null
                ? ABSENT
                : new SerializedValue(row.getInt(firstColumn), row.getString(firstColumn + 1), bytes);
    }

    /** The value; null if it is absent. */
    public @Nullable Object deserialize(Serialization serialization) {
        if (bytes == null || serializerId == null) {
            return null;
        }
        return serialization.deserialize(bytes, serializerId, manifest).get();
    }
}
