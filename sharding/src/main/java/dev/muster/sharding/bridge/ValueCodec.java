package dev.muster.sharding.bridge;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.CanonicalEncoding;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.TypeCodec;
import dev.muster.sharding.codec.WireCodec;
import java.util.Objects;

/** Encodes the values of one type as the states of entities are encoded. Thread safe. */
public final class ValueCodec<T> {
    private final Class<T> type;
    private final String typeName;
    private final TypeCodec codec;

    /**
     * For one type.
     *
     * @throws IllegalArgumentException if an entity could not store the type
     */
    public ValueCodec(Class<T> type) {
        if (type.isPrimitive()) {
            throw new IllegalArgumentException("the type must be a class, such as Long.class, was " + type);
        }
        this.type = type;
        this.typeName = WireCodec.versionedTypeName(type);
        this.codec = TypeCodec.of(type);
    }

    /** The stable name of the type, with its version if that is not the first. */
    public String typeName() {
        return typeName;
    }

    /** Fails with {@link UnserializableMessage} if the value could not be read again. */
    public byte[] encode(T value) {
        byte[] bytes = codec.encode(value).bytes();
        decode(bytes);
        return bytes;
    }

    /** Like {@link #encode}, but equal values give equal bytes, on every node and after a component is added that they leave empty. */
    public byte[] encodeCanonically(T value) {
        byte[] bytes = CanonicalEncoding.encode(codec, value).bytes();
        decode(bytes);
        return bytes;
    }

    /** Fails with {@link UnserializableMessage} if the bytes are no value of the type. */
    public T decode(byte[] bytes) {
        return type.cast(Objects.requireNonNull(codec.decode(new Cbor(bytes))));
    }
}
