package dev.muster.entityapi.codec;

/** A request, event or state as it is sent or stored: the wire name of its type and its CBOR bytes. */
public record EncodedValue(String name, Cbor cbor) {}
