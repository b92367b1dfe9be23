package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import dev.muster.sharding.UnserializableMessage;

/** Describes why a value cannot be decoded, without Jackson's messages, which may quote the value. */
public final class DecodeFailures {
    private DecodeFailures() {}

    /** Returns a clause about a failure of the decoder or of user code. It includes the message of the latter. */
    public static String describe(Throwable failure) {
        Throwable cause = failure.getCause();
        if (!(failure instanceof UnserializableMessage)) {
            return failure.toString();
        } else if (cause instanceof ValueInstantiationException rejected) {
            Class<?> type = rejected.getType().getRawClass();
            return (Component.isRecordLike(type) ? "the constructor of " : "the conversion of ")
                    + WireNames.displayName(type) + " threw " + rejected.getCause();
        } else if (cause instanceof JsonProcessingException) {
            Throwable origin = cause.getCause() == null ? cause : cause.getCause();
            return "a value does not fit its declared type ("
                    + origin.getClass().getSimpleName() + ")";
        }
        return String.valueOf(failure.getMessage());
    }
}
