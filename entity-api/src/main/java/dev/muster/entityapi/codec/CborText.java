package dev.muster.entityapi.codec;

import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import java.io.IOException;

/** Shows an encoded value whose class is not known as JSON, for the traces of a simulation. */
public final class CborText {
    private static final CBORMapper MAPPER = new CBORMapper();

    private CborText() {}

    public static String of(Cbor value) {
        try {
            return MAPPER.readTree(value.bytes()).toString();
        } catch (IOException malformed) {
            return "(" + value.size() + " malformed bytes)";
        }
    }
}
