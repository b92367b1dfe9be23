package dev.muster.testkit.control;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Serializes remote calls and their results with Java serialization.
 *
 * <p>This is the only use of Java serialization. It is limited to a test and the JVMs that it started, over a socket in
 * a directory that only their user can open. Messages between cluster members and data from the network are never
 * decoded here.
 */
public final class ControlSerializer {
    private static final ObjectInputFilter SIZE_FILTER = ObjectInputFilter.Config.createFilter("maxdepth=200;maxarray="
            + ControlChannel.MAX_CONTENT_BYTES + ";maxbytes=" + ControlChannel.MAX_CONTENT_BYTES);

    private ControlSerializer() {}

    /** Serializes {@code value}. The description identifies it in the exception if it is rejected. */
    public static byte[] serialize(@Nullable Object value, String description) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
        } catch (NotSerializableException failure) {
            throw new RefusedCallException(
                    description + " cannot be sent: " + SerializationDiagnostics.explain(value, failure), failure);
        } catch (IOException failure) {
            throw new RefusedCallException(description + " cannot be sent: " + failure, failure);
        }
        if (bytes.size() > ControlChannel.MAX_CONTENT_BYTES) {
            throw new RefusedCallException(description + " cannot be sent: it takes " + bytes.size()
                    + " bytes, but the limit is " + ControlChannel.MAX_CONTENT_BYTES);
        }
        return bytes.toByteArray();
    }

    public static @Nullable Object deserialize(byte[] bytes) throws IOException, ClassNotFoundException {
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
            in.setObjectInputFilter(SIZE_FILTER);
            return in.readObject();
        }
    }
}
