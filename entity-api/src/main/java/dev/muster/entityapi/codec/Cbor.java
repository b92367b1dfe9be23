package dev.muster.entityapi.codec;

import java.util.Arrays;

/** The CBOR bytes of one encoded value. The constructor takes ownership of the array without copying it. */
public final class Cbor {
    public static final Cbor EMPTY = new Cbor(new byte[0]);

    private final byte[] bytes;

    public Cbor(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Returns the backing array, which the caller must not modify. */
    public byte[] bytes() {
        return bytes;
    }

    public int size() {
        return bytes.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Cbor that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return bytes.length + " bytes";
    }
}
