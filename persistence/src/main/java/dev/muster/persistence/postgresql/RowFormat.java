package dev.muster.persistence.postgresql;

import dev.muster.persistence.reading.DamagedDataException;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;

/**
 * The encoding of ids and of the {@code body} columns.
 *
 * <p>A body starts with the format byte 1. An event continues with its timestamp, writer id, adapter manifest, payload
 * and metadata; a snapshot with its payload and metadata; and a state with its payload. A serialized value is a length
 * (-1 if absent), a serializer id, a manifest and the bytes. Numbers and strings are written as by
 * {@link DataOutputStream}.
 */
public final class RowFormat {
    /** An index entry must fit into a third of a page. Entity ids have at most 1024 bytes. */
    static final int MAX_ID_BYTES = 2600;

    /** The server returns a body in hexadecimal, and limits a row to 1 GiB. */
    static final int MAX_VALUE_BYTES = 256 << 20;

    /** Stands for null in an array argument. */
    static final byte[] EMPTY = {};

    /** The start of a state's body, up to the end of a manifest of one character. */
    static final int STATE_HEADER_BYTES = 1 + 2 * Integer.BYTES + Short.BYTES + 1;

    private static final int FORMAT = 1;

    /** An event as it is stored. */
    public record EventBody(
            long timestampMillis,
            String writerUuid,
            String manifest,
            SerializedValue payload,
            SerializedValue metadata) {
        PersistentRepr deserialize(Serialization serialization, String persistenceId, long sequenceNr) {
            PersistentRepr event = PersistentRepr.apply(
                            payload.deserializeRequired(serialization),
                            sequenceNr,
                            persistenceId,
                            manifest,
                            false,
                            ActorRef.noSender(),
                            writerUuid)
                    .withTimestamp(timestampMillis);
            Object userMetadata = metadata.deserialize(serialization);
            return userMetadata == null ? event : event.withMetadata(userMetadata);
        }
    }

    private RowFormat() {}

    /**
     * Encodes a persistence id.
     *
     * @throws IllegalArgumentException if it is too long
     */
    public static byte[] encodeId(String persistenceId) {
        byte[] bytes = persistenceId.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > MAX_ID_BYTES) {
            throw new IllegalArgumentException(
                    "a persistence id must have at most " + MAX_ID_BYTES + " bytes on PostgreSQL, had " + bytes.length);
        }
        return bytes;
    }

    /** Returns the entity type under which an id's events appear in the event log, or no bytes if they do not. */
    public static byte[] encodeLoggedType(String persistenceId) {
        return BookkeepingEntries.isReadByType(persistenceId)
                ? encodeId(persistenceId.substring(0, persistenceId.indexOf('|')))
                : EMPTY;
    }

    public static byte[] encodeEvent(EventBody event) {
        ByteBuffer out = ByteBuffer.allocate(1
                + Long.BYTES
                + sizeOf(event.writerUuid())
                + sizeOf(event.manifest())
                + sizeOf(event.payload())
                + sizeOf(event.metadata()));
        out.put((byte) FORMAT).putLong(event.timestampMillis());
        write(out, event.writerUuid());
        write(out, event.manifest());
        write(out, event.payload());
        write(out, event.metadata());
        return out.array();
    }

    /** Encodes the payload and the metadata of a snapshot, or the payload of a state. */
    public static byte[] encodeValues(SerializedValue... values) {
        int size = 1;
        for (SerializedValue value : values) {
            size += sizeOf(value);
        }
        ByteBuffer out = ByteBuffer.allocate(size).put((byte) FORMAT);
        for (SerializedValue value : values) {
            write(out, value);
        }
        return out.array();
    }

    public static EventBody decodeEvent(byte[] body) {
        try (DataInputStream in = open(body)) {
            return new EventBody(in.readLong(), in.readUTF(), in.readUTF(), read(in), read(in));
        } catch (IOException malformed) {
            throw new DamagedDataException("A stored event is damaged", malformed);
        }
    }

    public static List<SerializedValue> decodeValues(byte[] body) {
        try (DataInputStream in = open(body)) {
            List<SerializedValue> values = new ArrayList<>(2);
            do {
                values.add(read(in));
            } while (in.available() > 0);
            return values;
        } catch (IOException malformed) {
            throw new DamagedDataException("A stored snapshot or state is damaged", malformed);
        }
    }

    /** Returns whether the {@linkplain #STATE_HEADER_BYTES start} of a state's body is that of a tombstone. */
    static boolean isTombstone(byte[] header) {
        try (DataInputStream in = open(header)) {
            return in.readInt() >= 0 && BookkeepingEntries.isErasedState(in.readInt(), in.readUTF());
        } catch (IOException longerManifestOrDamaged) {
            return false;
        }
    }

    private static DataInputStream open(byte[] body) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(body));
        if (in.readByte() != FORMAT) {
            throw new IOException("unknown format " + body[0]);
        }
        return in;
    }

    private static int lengthOf(SerializedValue value) {
        byte[] bytes = value.bytes();
        if (bytes != null && bytes.length > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException("a stored value must have at most " + MAX_VALUE_BYTES
                    + " bytes on PostgreSQL, had " + bytes.length);
        }
        return bytes == null ? 0 : bytes.length;
    }

    private static int sizeOf(SerializedValue value) {
        return value.bytes() == null || value.serializerId() == null
                ? Integer.BYTES
                : 2 * Integer.BYTES + sizeOf(Objects.requireNonNullElse(value.manifest(), "")) + lengthOf(value);
    }

    private static int sizeOf(String text) {
        return isShortAscii(text) ? Short.BYTES + text.length() : toModifiedUtf8(text).length;
    }

    private static void write(ByteBuffer out, String text) {
        if (!isShortAscii(text)) {
            out.put(toModifiedUtf8(text));
            return;
        }
        out.putShort((short) text.length());
        for (int index = 0; index < text.length(); index++) {
            out.put((byte) text.charAt(index));
        }
    }

    /** Returns whether each character is encoded as itself. Modified UTF-8 takes two bytes for NUL. */
    private static boolean isShortAscii(String text) {
        for (int index = 0; index < text.length(); index++) {
            if (text.charAt(index) == 0 || text.charAt(index) >= 0x80) {
                return false;
            }
        }
        return text.length() <= Short.MAX_VALUE;
    }

    private static byte[] toModifiedUtf8(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeUTF(text);
        } catch (IOException tooLong) {
            throw new IllegalArgumentException("a manifest must have at most 65,535 bytes", tooLong);
        }
        return bytes.toByteArray();
    }

    private static void write(ByteBuffer out, SerializedValue value) {
        byte[] bytes = value.bytes();
        Integer serializerId = value.serializerId();
        if (bytes == null || serializerId == null) {
            out.putInt(-1);
            return;
        }
        out.putInt(bytes.length).putInt(serializerId);
        write(out, Objects.requireNonNullElse(value.manifest(), ""));
        out.put(bytes);
    }

    private static SerializedValue read(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length == -1) {
            return SerializedValue.ABSENT;
        }
        int serializerId = in.readInt();
        String manifest = in.readUTF();
        if (length < 0 || length > in.available()) {
            throw new IOException("invalid length " + length);
        }
        return new SerializedValue(serializerId, manifest, in.readNBytes(length));
    }
}
