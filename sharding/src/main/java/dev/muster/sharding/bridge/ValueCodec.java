package dev.muster.sharding.bridge;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.JsonEncoder;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Encodes values of one type with the codec that is used for entity states. Cells and replicated data use it. Thread
 * safe.
 */
public final class ValueCodec<T> {
    private final Class<T> type;
    private final String typeName;
    private final TypeCodec codec;

    /**
     * Creates a codec for the given type.
     *
     * @throws IllegalArgumentException if the type cannot be used as an entity's state
     */
    public ValueCodec(Class<T> type) {
        if (type.isPrimitive()) {
            throw new IllegalArgumentException("the type must be a class, such as Long.class, was " + type);
        }
        this.type = type;
        this.typeName = WireCodec.versionedTypeName(type);
        this.codec = TypeCodec.of(type);
    }

    /** Writes any value that can be encoded as JSON, with the names under which it is stored. */
    public static void writeJson(JsonGenerator json, Object value) throws IOException {
        JsonEncoder.write(json, value);
    }

    /** Returns the type's wire name, including its version if that is greater than 1. */
    public String typeName() {
        return typeName;
    }

    /**
     * Describes the structure of the type, including the types that it contains.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    public String describeSchema() {
        return codec.describeSchema();
    }

    /** Encodes a value and verifies that it is read back whole. Throws {@link UnserializableMessage} if it is not. */
    public byte[] encode(T value) {
        return codec.encodeForStorage(value).bytes();
    }

    /**
     * Encodes the element of a set. Equal values yield identical bytes on every node, even after a component is added
     * to the type, as long as the value leaves it empty.
     */
    public byte[] encodeElement(T value) {
        byte[] bytes = codec.encodeElement(value).bytes();
        decode(bytes);
        return bytes;
    }

    /** Encodes the value of a cell or a register, and fails like {@link #encode}. */
    public byte[] encodeShared(T value) {
        codec.encodeForStorage(value);
        return codec.encodeShared(value).bytes();
    }

    /** See {@link TypeCodec#haveSameEncoding}. */
    public boolean haveSameEncoding(T first, T second) {
        return codec.haveSameEncoding(first, second);
    }

    /** See {@link TypeCodec#hasOwnEquality}. */
    public boolean hasOwnEquality() {
        return codec.hasOwnEquality();
    }

    /** See {@link TypeCodec#createAliasTest}. */
    public Predicate<byte[]> createAliasTest() {
        return codec.createAliasTest();
    }

    /**
     * Decodes the value of a cell, which another release may have written.
     *
     * @param refusal creates the exception for a value that this release cannot read whole, from the reason
     */
    public T decodeCell(byte[] bytes, Function<String, RuntimeException> refusal) {
        return decodeWhole(bytes, TypeCodec.Origin.CELL_OR_TOPIC, refusal);
    }

    /** Is like {@link #decodeCell} for the value of a register. */
    public T decodeRegister(byte[] bytes, Function<String, RuntimeException> refusal) {
        return decodeWhole(bytes, TypeCodec.Origin.REGISTER, refusal);
    }

    /** Is like {@link #decodeCell} for the element of a set. */
    public T decodeElement(byte[] bytes, Function<String, RuntimeException> refusal) {
        return decodeWhole(bytes, TypeCodec.Origin.SET, refusal);
    }

    private T decodeWhole(byte[] bytes, TypeCodec.Origin origin, Function<String, RuntimeException> refusal) {
        try {
            return type.cast(Objects.requireNonNull(codec.decodeWhole(new Cbor(bytes), origin)));
        } catch (ReleaseMismatchException unread) {
            throw refusal.apply(String.valueOf(unread.getMessage()));
        }
    }

    /** Decodes a value. Throws {@link UnserializableMessage} if the bytes are not a valid encoding of the type. */
    public T decode(byte[] bytes) {
        return type.cast(Objects.requireNonNull(codec.decode(new Cbor(bytes))));
    }
}
