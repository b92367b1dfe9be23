package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import java.io.IOException;

/**
 * Skips an unknown component only if its value is null, false, zero or empty, and fails otherwise. Jackson calls this
 * handler only for components that the target class does not have.
 */
final class UnknownComponentHandler extends DeserializationProblemHandler {
    @Override
    public boolean handleUnknownProperty(
            DeserializationContext context, JsonParser in, JsonDeserializer<?> deserializer, Object bean, String name)
            throws IOException {
        if (hasNonEmptyValue(in)) {
            Class<?> type = bean instanceof Class<?> beanClass ? beanClass : bean.getClass();
            throw MismatchedInputException.from(
                    in, type, WireNames.displayName(type) + " has no component [" + name + "], which has a value");
        }
        return true;
    }

    /**
     * Returns whether the current value is anything but null, false, zero or empty. If it returns false, the value has
     * been consumed.
     */
    private static boolean hasNonEmptyValue(JsonParser in) throws IOException {
        return switch (in.currentToken()) {
            case VALUE_NULL, VALUE_FALSE -> false;
            case VALUE_STRING -> !in.getText().isEmpty();
            case VALUE_NUMBER_INT -> in.getBigIntegerValue().signum() != 0;
            case VALUE_NUMBER_FLOAT -> in.isNaN() || in.getDecimalValue().signum() != 0;
            case VALUE_EMBEDDED_OBJECT -> in.getBinaryValue().length > 0;
            case START_ARRAY -> in.nextToken() != JsonToken.END_ARRAY;
            case START_OBJECT -> in.nextToken() != JsonToken.END_OBJECT;
            default -> true;
        };
    }
}
