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

/** Whether a release reads one stored value as it was meant. It ignores unknown components, except in a request, where they must be empty. */
public final class Reading {
    private static final String FAMILY_MEMBER = "@type";

    private final Forms reader;
    private final boolean isStrict;

    /** By that release. */
    public Reading(Forms reader) {
        this(reader, false);
    }

    private Reading(Forms reader, boolean isStrict) {
        this.reader = reader;
        this.isStrict = isStrict;
    }

    /** The part of a request that makes the release refuse it; empty if it accepts the request. */
    public Optional<String> unknownInRequest(String name, JsonNode request) {
        Forms.Request form = reader.readableRequest(name);
        String label = "the request " + name + " of " + reader.owner();
        return form == null
                ? Optional.of(label)
                : new Reading(reader, true)
                        .inComponents(form.components(), request)
                        .map(part -> part + " in " + label);
    }

    /** The part of a reply that the release cannot decode; empty if it can, or if it does not have the request and so never gets the reply. */
    public Optional<String> unknownInReply(String requestName, JsonNode reply) {
        Forms.Request form = reader.readableRequest(requestName);
        if (form == null) {
            return Optional.empty();
        }
        return in(form.reply(), reply).map(part -> part + " in the reply to " + requestName + " of " + reader.owner());
    }

    /**
     * What it does not know in an event; empty if it reads it.
     *
     * @param name under which it is stored
     */
    public Optional<String> unknownInEvent(String name, JsonNode event) {
        Map<String, TypeUse> components = reader.readableEvent(name);
        return components == null ? Optional.of("the event " + name) : inComponents(components, event);
    }

    /**
     * What it does not know in a state; empty if it reads it.
     *
     * @param name under which it is stored
     */
    public Optional<String> unknownInState(String name, JsonNode state) {
        TypeUse type = reader.states().get(name);
        return type == null ? Optional.of("the state " + name) : in(type, state);
    }

    private Optional<String> inComponents(Map<String, TypeUse> components, JsonNode value) {
        if (isStrict) {
            for (Map.Entry<String, JsonNode> part : value.properties()) {
                String name = part.getKey();
                if (!name.equals(FAMILY_MEMBER) && !components.containsKey(name) && !isBlank(part.getValue())) {
                    return Optional.of("the component " + name);
                }
            }
        }
        return first(components.entrySet(), component -> {
            JsonNode part = value.get(component.getKey());
            if (component.getValue().isRequired() && (part == null || part.isNull())) {
                return Optional.of("a missing value for the component " + component.getKey());
            }
            return part == null ? Optional.empty() : in(component.getValue(), part);
        });
    }

    /** Whether a value is null, false, zero or empty. The decoder of requests skips an unknown component with such a value. */
    public static boolean isBlank(JsonNode value) {
        if (value.isNumber()) {
            return Double.isFinite(value.doubleValue()) && value.decimalValue().signum() == 0;
        }
        if (value.isContainerNode()) {
            return value.isEmpty();
        }
        return value.isNull()
                || (value.isBoolean() ? !value.booleanValue() : value.asText().isEmpty());
    }

    private Optional<String> in(TypeUse type, JsonNode value) {
        if (value.isNull() || type.isBytes()) {
            return Optional.empty();
        }
        if (reader.isPlain(type)) {
            return isReadable(Plain.primitive(type.name()), value)
                    ? Optional.empty()
                    : Optional.of("the value " + value + " as " + type);
        }
        if (type.isSequence() || type.isMap()) {
            TypeUse element = type.arguments().get(type.arguments().size() - 1);
            Stream<JsonNode> elements = StreamSupport.stream(value.spliterator(), false);
            Optional<String> key = type.isMap() ? inKeys(type.arguments().get(0), value) : Optional.empty();
            return key.or(() -> first(elements.toList(), part -> in(element, part)));
        }
        SortedSet<String> constants = reader.constants(type.name());
        if (constants != null) {
            return known(constants, value.asText(), type);
        }
        SortedSet<String> family = reader.family(type.name());
        if (family != null) {
            String member = value.path(FAMILY_MEMBER).asText();
            return known(family, member, type).or(() -> inRecord(member, value));
        }
        return inRecord(type.name(), value);
    }

    private Optional<String> inKeys(TypeUse type, JsonNode map) {
        SortedSet<String> constants = reader.constants(type.name());
        return constants == null ? Optional.empty() : first(() -> map.fieldNames(), key -> known(constants, key, type));
    }

    private Optional<String> inRecord(String name, JsonNode value) {
        Map<String, TypeUse> components = reader.record(name);
        return components == null ? Optional.empty() : inComponents(components, value);
    }

    private static Optional<String> known(SortedSet<String> names, String name, TypeUse type) {
        return names.contains(name) ? Optional.empty() : Optional.of(name + " of " + type);
    }

    private static boolean isReadable(String primitive, JsonNode value) {
        if (!Plain.isNumber(primitive)) {
            return primitive.equals("boolean") ? value.isBoolean() : value.isValueNode();
        }
        if (!value.isNumber()) {
            return false;
        }
        return switch (primitive) {
            case "float" -> value.isFloat() || Double.compare(value.floatValue(), value.doubleValue()) == 0;
            case "double", "BigDecimal" -> true;
            default -> isWhole(value) && fits(primitive, value.bigIntegerValue());
        };
    }

    private static boolean isWhole(JsonNode value) {
        return value.isIntegralNumber() || (Double.isFinite(value.doubleValue()) && isWhole(value.decimalValue()));
    }

    private static boolean isWhole(BigDecimal value) {
        return value.stripTrailingZeros().scale() <= 0;
    }

    private static boolean fits(String primitive, BigInteger value) {
        return value.bitLength() < Plain.bits(primitive);
    }

    private static <T> Optional<String> first(Iterable<T> parts, Function<T, Optional<String>> look) {
        for (T part : parts) {
            Optional<String> found = look.apply(part);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }
}
