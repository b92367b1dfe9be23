package dev.muster.persistence.store;

import dev.muster.persistence.reading.DamagedDataException;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;
import scala.Option;

/** A value serialized with Pekko serialization, in the form of the three columns that every table uses for it. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record SerializedValue(
        @Nullable Integer serializerId, @Nullable String manifest, byte @Nullable [] bytes) {
    /** The representation of an absent value: all three columns are null. */
    public static final SerializedValue ABSENT = new SerializedValue(null, null, null);

    /**
     * Serializes a value. Throws if no serializer is configured for it, and propagates any exception from the
     * serializer.
     */
    public static SerializedValue serialize(Serialization serialization, Object value) {
        Serializer serializer = serialization.findSerializerFor(value);
        byte[] bytes = serialization.serialize(value).get();
        return new SerializedValue(serializer.identifier(), Serializers.manifestFor(serializer, value), bytes);
    }

    /** Serializes the optional metadata of an event or a snapshot. */
    public static SerializedValue serializeMetadata(Serialization serialization, Option<Object> metadata) {
        return metadata.isEmpty() ? ABSENT : serialize(serialization, metadata.get());
    }

    /**
     * Deserializes the value in the three columns that start at {@code firstColumn}, or returns null if it is absent.
     */
    public static @Nullable Object readAndDeserialize(Serialization serialization, ResultSet row, int firstColumn)
            throws SQLException {
        return fromColumns(row, firstColumn).deserialize(serialization);
    }

    /** Reads the three columns that start at {@code firstColumn}, without deserializing them. */
    public static SerializedValue fromColumns(ResultSet row, int firstColumn) throws SQLException {
        byte[] bytes = row.getBytes(firstColumn + 2);
        return bytes == null
                ? ABSENT
                : new SerializedValue(row.getInt(firstColumn), row.getString(firstColumn + 1), bytes);
    }

    /** Deserializes an event or a snapshot, and throws {@link DamagedDataException} if it is absent. */
    public Object deserializeRequired(Serialization serialization) {
        Object value = deserialize(serialization);
        if (value == null) {
            throw new DamagedDataException("a stored event or snapshot has no payload", null);
        }
        return value;
    }

    /** Returns the deserialized value, or null if it is absent. */
    public @Nullable Object deserialize(Serialization serialization) {
        if (bytes == null || serializerId == null) {
            return null;
        }
        return serialization.deserialize(bytes, serializerId, manifest).get();
    }
}
