package dev.muster.sharding.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Checks whether another release, given by its schema, can read a specific encoded value without changing its meaning.
 * Unknown components are ignored, except in a request, where they must be empty.
 */
public final class ReadabilityChecker {
    private static final String TYPE_PROPERTY = "@type";

    private final EntitySchema reader;
    private final boolean isStrict;

    public ReadabilityChecker(EntitySchema reader) {
        this(reader, false);
    }

    private ReadabilityChecker(EntitySchema reader, boolean isStrict) {
        this.reader = reader;
        this.isStrict = isStrict;
    }

    /** Describes the part of a request that makes the release reject it; empty if it accepts the request. */
    public Optional<String> findUnreadableInRequest(String name, JsonNode request) {
        EntitySchema.RequestSchema requestSchema = reader.findReadableRequest(name);
        String label = "the request " + name + " of " + reader.typeName();
        return requestSchema == null
                ? Optional.of(label)
                : new ReadabilityChecker(reader, true)
                        .checkComponents(requestSchema.components(), request)
                        .map(part -> part + " in " + label);
    }

    /**
     * Describes the part of a reply that the release cannot decode. Empty if it can decode the reply, or if it lacks
     * the request and so never receives the reply.
     */
    public Optional<String> findUnreadableInReply(String requestName, JsonNode reply) {
        EntitySchema.RequestSchema requestSchema = reader.findReadableRequest(requestName);
        if (requestSchema == null) {
            return Optional.empty();
        }
        return checkValue(requestSchema.reply(), reply)
                .map(part -> part + " in the reply to " + requestName + " of " + reader.typeName());
    }

    /**
     * Describes the part of an event that the release cannot read; empty if there is none.
     *
     * @param name the name under which the event is stored
     */
    public Optional<String> findUnreadableInEvent(String name, JsonNode event) {
        Map<String, SchemaType> components = reader.findReadableEvent(name);
        return components == null ? Optional.of("the event " + name) : checkComponents(components, event);
    }

    /**
     * Describes the part of a state that the release cannot read; empty if there is none.
     *
     * @param name the name under which the state is stored
     */
    public Optional<String> findUnreadableInState(String name, JsonNode state) {
        SchemaType type = reader.states().get(name);
        return type == null ? Optional.of("the state " + name) : checkValue(type, state);
    }

    private Optional<String> checkComponents(Map<String, SchemaType> components, JsonNode value) {
        if (isStrict) {
            for (Map.Entry<String, JsonNode> part : value.properties()) {
                String name = part.getKey();
                if (!name.equals(TYPE_PROPERTY) && !components.containsKey(name) && !isEmptyValue(part.getValue())) {
                    return Optional.of("the component " + name);
                }
            }
        }
        return findFirstProblem(components.entrySet(), component -> {
            JsonNode part = value.get(component.getKey());
            if (component.getValue().isRequired() && (part == null || part.isNull())) {
                return Optional.of("a missing value for the component " + component.getKey());
            }
            return part == null ? Optional.empty() : checkValue(component.getValue(), part);
        });
    }

    /**
     * Returns whether a value is null, false, zero or empty. The request decoder skips an unknown component that has
     * such a value.
     */
    public static boolean isEmptyValue(JsonNode value) {
        if (value.isNumber()) {
            return Double.isFinite(value.doubleValue()) && value.decimalValue().signum() == 0;
        }
        if (value.isContainerNode()) {
            return value.isEmpty();
        }
        return value.isNull()
                || (value.isBoolean() ? !value.booleanValue() : value.asText().isEmpty());
    }

    private Optional<String> checkValue(SchemaType type, JsonNode value) {
        if (value.isNull() || type.isByteArray()) {
            return Optional.empty();
        }
        if (reader.isScalar(type)) {
            return isReadableScalar(ScalarTypes.unbox(type.name()), value)
                    ? Optional.empty()
                    : Optional.of("the value " + value + " as " + type);
        }
        if (type.isSequence() || type.isMap()) {
            SchemaType element = type.arguments().get(type.arguments().size() - 1);
            Stream<JsonNode> elements = StreamSupport.stream(value.spliterator(), false);
            Optional<String> key = type.isMap() ? checkMapKeys(type.arguments().get(0), value) : Optional.empty();
            return key.or(() -> findFirstProblem(elements.toList(), part -> checkValue(element, part)));
        }
        SortedSet<String> constants = reader.enumConstants(type.name());
        if (constants != null) {
            return checkNameIsKnown(constants, value.asText(), type);
        }
        SortedSet<String> subtypes = reader.sealedSubtypes(type.name());
        if (subtypes != null) {
            String subtype = value.path(TYPE_PROPERTY).asText();
            return checkNameIsKnown(subtypes, subtype, type).or(() -> checkRecord(subtype, value));
        }
        return checkRecord(type.name(), value);
    }

    private Optional<String> checkMapKeys(SchemaType type, JsonNode map) {
        SortedSet<String> constants = reader.enumConstants(type.name());
        return constants == null
                ? Optional.empty()
                : findFirstProblem(() -> map.fieldNames(), key -> checkNameIsKnown(constants, key, type));
    }

    private Optional<String> checkRecord(String name, JsonNode value) {
        Map<String, SchemaType> components = reader.recordComponents(name);
        return components == null ? Optional.empty() : checkComponents(components, value);
    }

    private static Optional<String> checkNameIsKnown(SortedSet<String> names, String name, SchemaType type) {
        return names.contains(name) ? Optional.empty() : Optional.of(name + " of " + type);
    }

    private static boolean isReadableScalar(String unboxedName, JsonNode value) {
        if (!ScalarTypes.isNumber(unboxedName)) {
            return unboxedName.equals("boolean") ? value.isBoolean() : value.isValueNode();
        }
        if (!value.isNumber()) {
            return false;
        }
        return switch (unboxedName) {
            case "float" -> value.isFloat() || Double.compare(value.floatValue(), value.doubleValue()) == 0;
            case "double", "BigDecimal" -> true;
            default -> isIntegral(value) && fitsIntegralType(unboxedName, value.bigIntegerValue());
        };
    }

    private static boolean isIntegral(JsonNode value) {
        return value.isIntegralNumber() || (Double.isFinite(value.doubleValue()) && isIntegral(value.decimalValue()));
    }

    private static boolean isIntegral(BigDecimal value) {
        return value.stripTrailingZeros().scale() <= 0;
    }

    private static boolean fitsIntegralType(String unboxedName, BigInteger value) {
        return value.bitLength() < ScalarTypes.integralBits(unboxedName);
    }

    private static <T> Optional<String> findFirstProblem(Iterable<T> parts, Function<T, Optional<String>> check) {
        for (T part : parts) {
            Optional<String> found = check.apply(part);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }
}
