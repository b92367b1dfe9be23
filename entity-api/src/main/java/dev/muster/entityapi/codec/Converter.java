package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.util.Set;

/**
 * Encodes a class as another type. Kotlin value classes, an application's conversions, Protobuf messages, JSON trees and
 * maps with record keys all work this way. {@link Converters} finds the converter of a class. Thread safe.
 */
interface Converter {
    /** Returns the type that values of a declared type are encoded as. It may have a converter of its own. */
    JavaType supportedType(JavaType declared);

    /**
     * Converts a value to the supported type.
     *
     * @throws dev.muster.sharding.UnserializableMessage if that fails
     */
    Object toSupported(Object value);

    /**
     * Reverses {@link #toSupported}.
     *
     * @throws dev.muster.sharding.UnserializableMessage if that fails
     */
    Object fromSupported(Object supported);

    /** Is like {@link #toSupported}, but also fails if the result lacks a part of the value. */
    default Object toSupportedWhole(Object value) {
        return toSupported(value);
    }

    /** Is like {@link #toSupported}, but equal values have equal results. See {@link CanonicalEncoding}. */
    default Object toCanonical(Object value) {
        return toSupported(value);
    }

    /** Compares what two equal encodings cannot show. An implementation may throw to explain a difference. */
    default boolean isRestored(Object original, Object decoded) {
        return true;
    }

    /** Adds the descriptions of a Protobuf message; see {@link ProtobufPlaces}. */
    default void describeMessage(String place, Set<String> descriptions) {}

    /**
     * Rejects a class that cannot be converted after all.
     *
     * @throws IllegalArgumentException with a message that starts with the location
     */
    default void requireUsable(String location) {}
}
