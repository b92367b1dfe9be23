package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.Converters;
import dev.muster.entityapi.codec.KotlinValueClass;
import dev.muster.entityapi.codec.WireCodec;
import java.lang.reflect.Modifier;
import org.jspecify.annotations.Nullable;

/**
 * Holds an event that has a conversion, such as a Protobuf message, because protocol lines describe every event as a
 * record. The stored bytes are those of a record with the event's name and this one component.
 */
record EventEnvelope<T>(@Nullable T value) {
    /** The class must be final, because an event is stored under the name of its class. */
    static boolean appliesTo(Class<?> event) {
        return Modifier.isFinal(event.getModifiers())
                && !KotlinValueClass.isValueClass(event)
                && Converters.find(event) != null;
    }

    /** Returns the type whose components are stored for an event. */
    static JavaType storedTypeOf(JavaType event) {
        return appliesTo(event.getRawClass())
                ? WireCodec.typeFactory().constructParametricType(EventEnvelope.class, event)
                : event;
    }
}
