package dev.muster.sharding.codec;

/** A request or event on the wire or in the store: the wire name of its type, and its value. */
public record EncodedValue(String name, Cbor cbor) {}
