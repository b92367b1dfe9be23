package dev.muster.entityapi.protocol;

/**
 * Marker interface for the messages and stored records that the sharding serializer handles. The serialization binding
 * in {@code reference.conf} refers to it by name.
 */
public interface Envelope {}
