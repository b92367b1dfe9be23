package dev.muster.entityapi.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether another release, given by its schema, can read a specific encoded value without changing its meaning.
 * Unknown components are ignored, except in a request, where they must be empty, and where a given risk applies.
 */
public final class ReadabilityChecker {
    private static final String TYPE_PROPERTY = "@type";
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final EntitySchema reader;
    private final Mode mode;
    private final List<DataRisk> risks;
    private final BiPredicate<String, String> isValidText;

    /** Receives each record in the checked value. */
    private final Consumer<StoredRecord> recordListener;

    private final Set<String> presentNames;

    private record StoredRecord(String name, Map<String, SchemaType> components, JsonNode value) {}

    private enum Mode {
        /** An unknown component was removed, and is ignored. */
        LENIENT,
        /** An unknown component must be empty. */
        REQUEST,
        /** The value may have been written as another type, so an unknown property may be a map entry or a subtype. */
        CHANGED_TYPE
    }

    public ReadabilityChecker(EntitySchema reader) {
        this(reader, List.of());
    }

    /** Creates a checker that also rejects the values that a replaced component or a changed type would lose. */
    public ReadabilityChecker(EntitySchema reader, List<DataRisk> risks) {
        this(reader, Mode.LENIENT, risks, (type, text) -> true, record -> {}, Set.of());
    }

    private ReadabilityChecker(
            EntitySchema reader,
            Mode mode,
            List<DataRisk> risks,
            BiPredicate<String, String> isValidText,
            Consumer<StoredRecord> recordListener,
            Set<String> presentNames) {
        this.presentNames = presentNames;
        this.reader = reader.asExactAsKnown();
        this.mode = mode;
        this.risks = risks;
        this.isValidText = isValidText;
        this.recordListener = recordListener;
    }

    /** Returns a checker that also tests each text against the name of the scalar type that it is read as. */
    public ReadabilityChecker withTextCheck(BiPredicate<String, String> check) {
        return new ReadabilityChecker(reader, mode, risks, check, recordListener, presentNames);
    }

    private ReadabilityChecker withMode(Mode next) {
        return new ReadabilityChecker(reader, next, risks, isValidText, recordListener, presentNames);
    }

    /**
     * Describes the part of a request that makes the release reject it; empty if it accepts the request.
     *
     * @param presentNames the components that have a value, even if it looks empty
     */
    public Optional<String> findUnreadableInRequest(String name, JsonNode request, Set<String> presentNames) {
        EntitySchema.RequestSchema requestSchema = reader.findReadableRequest(name);
        String label = "the request " + name + " of " + reader.typeName();
        return requestSchema == null
                ? Optional.of(label)
                : new ReadabilityChecker(reader, Mode.REQUEST, risks, isValidText, recordListener, presentNames)
                        .checkWhole(checker -> checker.checkRecord(
                                EntitySchema.stripVersion(name), requestSchema.components(), request))
                        .map(part -> part + " in " + label);
    }

    /** Returns the key that a bean has beside a component with its initial value. */
    public static String initialNoteOf(String name) {
        return "@" + name + "=";
    }

    /** Returns the entry of {@code presentNames} for a component in which null is a value. */
    public static String nullMarkOf(String name) {
        return name + "=null";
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
        return checkWhole(checker -> checker.checkValue(requestSchema.reply(), reply))
                .map(part -> part + " in the reply to " + requestName + " of " + reader.typeName());
    }

    /**
     * Describes the part of an event that the release cannot read; empty if there is none.
     *
     * @param name the name under which the event is stored
     */
    public Optional<String> findUnreadableInEvent(String name, JsonNode event) {
        Map<String, SchemaType> components = reader.findReadableEvent(name);
        return components == null
                ? Optional.of("the event " + name)
                : checkWhole(checker -> checker.checkRecord(EntitySchema.stripVersion(name), components, event));
    }

    /**
     * Describes the part of a state that the release cannot read; empty if there is none.
     *
     * @param name the name under which the state is stored
     */
    public Optional<String> findUnreadableInState(String name, JsonNode state) {
        SchemaType type = reader.findReadableState(name);
        return type == null ? Optional.of("the state " + name) : checkWhole(checker -> checker.checkValue(type, state));
    }

    /** Runs the check of a whole value, and then looks for moved components, which involve two of its records. */
    private Optional<String> checkWhole(Function<ReadabilityChecker, Optional<String>> check) {
        List<ComponentReplacement> moves = risks.stream()
                .flatMap(risk -> Stream.ofNullable(risk.replacement()))
                .filter(ComponentReplacement::isMove)
                .toList();
        if (moves.isEmpty()) {
            return check.apply(this);
        }
        List<StoredRecord> records = new ArrayList<>();
        return check.apply(new ReadabilityChecker(reader, mode, risks, isValidText, records::add, presentNames))
                .or(() -> moves.stream()
                        .filter(move -> isLostByMove(move, records))
                        .map(move -> "the component " + move.lost())
                        .findFirst());
    }

    /** Nothing is lost if the writer had the component in both records. */
    private boolean isLostByMove(ComponentReplacement move, List<StoredRecord> records) {
        String name = move.lost();
        List<StoredRecord> targets = records.stream()
                .filter(record -> record.name().equals(move.gainingRecordName())
                        && record.components().containsKey(name))
                .toList();
        SchemaType gained =
                targets.isEmpty() ? null : targets.get(0).components().get(name);
        return targets.stream().noneMatch(record -> record.value().has(name))
                && records.stream()
                        .filter(record -> record.name().equals(move.recordName())
                                && !record.components().containsKey(name))
                        .anyMatch(record -> isLostByRename(record.value().path(name), gained));
    }

    private Optional<String> checkComponents(Map<String, SchemaType> components, JsonNode value) {
        if (mode == Mode.REQUEST) {
            for (Map.Entry<String, JsonNode> part : value.properties()) {
                String name = part.getKey();
                boolean hasValue = !isEmptyValue(part.getValue())
                        || presentNames.contains(part.getValue().isNull() ? nullMarkOf(name) : name);
                if (hasValue
                        && !value.has(initialNoteOf(name))
                        && !name.equals(TYPE_PROPERTY)
                        && !components.containsKey(name)) {
                    return Optional.of("the component " + name);
                }
            }
        }
        return findFirstProblem(components.entrySet(), component -> {
            JsonNode part = value.get(component.getKey());
            SchemaType type = component.getValue();
            if (type.isRequired() && (part == null ? !type.isCollection() : part.isNull())) {
                return Optional.of("a missing value for the component " + component.getKey());
            }
            return part == null ? Optional.empty() : checkValue(type, part);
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
        if (value.isNull()) {
            return ScalarTypes.isPrimitive(type.name()) ? Optional.of("null as " + type) : Optional.empty();
        }
        if (mode != Mode.CHANGED_TYPE
                && risks.stream().anyMatch(risk -> type.toString().equals(risk.changedType()))) {
            return withMode(Mode.CHANGED_TYPE).checkValue(type, value);
        }
        if (type.isByteArray()) {
            if (value.isArray()) {
                return findFirstProblem(
                        value, part -> checkValue(type.arguments().get(0), part));
            }
            return value.isBinary() ? Optional.empty() : wrongShape(type.toString());
        }
        if (reader.isScalar(type)) {
            return isReadableScalar(ScalarTypes.unbox(type.name()), value)
                    ? Optional.empty()
                    : Optional.of("the value " + value + " as " + type);
        }
        if (type.isSequence() || type.isMap()) {
            boolean isCharArray = value.isTextual() && type.isCharArray();
            if (!(type.isMap() ? value.isObject() : value.isArray() || isCharArray)) {
                return wrongShape(type.toString());
            }
            if (type.isSet() && ElementIdentity.hasDuplicates(reader, type, value)) {
                return Optional.of("duplicates in " + type);
            }
            SchemaType element = type.arguments().get(type.arguments().size() - 1);
            Stream<JsonNode> elements = StreamSupport.stream(value.spliterator(), false);
            Optional<String> key = type.isMap() ? checkMapKeys(type.arguments().get(0), value) : Optional.empty();
            return key.or(() -> findFirstProblem(elements.toList(), part -> checkValue(element, part)));
        }
        return checkNamedType(type, value);
    }

    /** A value of an ambiguous type is readable if it matches any description of that name. */
    private Optional<String> checkNamedType(SchemaType type, JsonNode value) {
        List<Optional<String>> results = new ArrayList<>();
        reader.choiceVariants(type.key()).forEach(names -> results.add(checkChoice(type, names, value)));
        // Prefer the records with the most stored components, because any record can ignore them all.
        List<Map<String, SchemaType>> records = reader.recordVariants(type.key());
        long best = records.stream()
                .mapToLong(record -> countStored(record, value))
                .max()
                .orElse(0);
        records.stream()
                .filter(record -> countStored(record, value) == best)
                .forEach(record -> results.add(checkRecord(type.name(), record, value)));
        return results.isEmpty() || results.contains(Optional.empty()) ? Optional.empty() : results.get(0);
    }

    private static long countStored(Map<String, SchemaType> components, JsonNode value) {
        return components.keySet().stream().filter(value::has).count();
    }

    /** An enum that is a member of a sealed type is encoded as an array of its name and its constant. */
    private Optional<String> checkChoice(SchemaType type, SortedSet<String> names, JsonNode value) {
        if (!value.isContainerNode() || !reader.isSealed(type.key())) {
            return checkNameIsKnown(names, value.asText(), type);
        }
        String subtype = (value.isArray() ? value.path(0) : value.path(TYPE_PROPERTY)).asText();
        return checkNameIsKnown(names, subtype, type)
                .or(() -> subtype.equals(type.name())
                        ? Optional.empty()
                        : checkNamedType(reader.subtypeOf(type, subtype), value.isArray() ? value.path(1) : value));
    }

    private Optional<String> checkMapKeys(SchemaType type, JsonNode map) {
        String name = ScalarTypes.unbox(type.name());
        if (ScalarTypes.integralBits(name) > 0) {
            return findFirstProblem(
                    () -> map.fieldNames(),
                    key -> key.matches("0|-?[1-9]\\d*") && fitsIntegralType(name, new BigInteger(key))
                            ? Optional.empty()
                            : wrongShape("a key"));
        }
        if (name.equals("UUID") && ElementIdentity.hasDuplicateKeys(reader, type, map)) {
            return Optional.of("duplicate keys of " + type);
        }
        return findFirstProblem(() -> map.fieldNames(), key -> checkValue(type, TextNode.valueOf(key)));
    }

    private Optional<String> checkRecord(String name, Map<String, SchemaType> components, JsonNode value) {
        if (!value.isObject()) {
            // An application's record may have the name of a scalar type that is also in use.
            return ScalarTypes.isScalar(name) ? Optional.empty() : wrongShape(name);
        }
        if (mode == Mode.CHANGED_TYPE) {
            for (Map.Entry<String, JsonNode> part : value.properties()) {
                boolean isOwnName = part.getKey().equals(TYPE_PROPERTY)
                        && part.getValue().asText().equals(name);
                if (!isOwnName && !components.containsKey(part.getKey())) {
                    return wrongShape(name);
                }
            }
        }
        recordListener.accept(new StoredRecord(name, components, value));
        for (DataRisk risk : risks) {
            ComponentReplacement replacement = risk.replacement();
            if (replacement != null
                    && replacement.recordName().equals(name)
                    && !components.containsKey(replacement.lost())
                    && (replacement.isMove() || components.containsKey(replacement.gained()))
                    && !value.has(replacement.gained())
                    && isLostByRename(value.path(replacement.lost()), components.get(replacement.gained()))) {
                return Optional.of("the component " + replacement.lost());
            }
        }
        return checkComponents(components, value);
    }

    /** Even 0, false or an empty list is lost if the gained component could hold it, but is read as null. */
    private boolean isLostByRename(JsonNode value, @Nullable SchemaType gained) {
        if (!isEmptyValue(value)) {
            return true;
        }
        if (value.isNull() || value.isMissingNode() || gained == null || ScalarTypes.isPrimitive(gained.name())) {
            return false;
        }
        return gained.name().equals("String")
                ? value.isTextual()
                : checkValue(gained, value).isEmpty();
    }

    private static Optional<String> wrongShape(String expected) {
        return Optional.of("a value of another type as " + expected);
    }

    private static Optional<String> checkNameIsKnown(SortedSet<String> names, String name, SchemaType type) {
        return names.contains(name) ? Optional.empty() : Optional.of(name + " of " + type);
    }

    private boolean isReadableScalar(String unboxedName, JsonNode value) {
        if (!ScalarTypes.isNumber(unboxedName)) {
            return switch (unboxedName) {
                case "boolean" -> value.isBoolean();
                case "String" -> value.isValueNode() && !value.isBinary();
                case "UUID" ->
                    value.isBinary()
                            || (value.isTextual()
                                    && UUID_TEXT.matcher(value.asText()).matches());
                case "void" -> value.isValueNode();
                case "char" -> value.isTextual() && value.asText().length() == 1;
                default -> value.isTextual() && isValidText.test(unboxedName, value.asText());
            };
        }
        if (!value.isNumber()) {
            return false;
        }
        return switch (unboxedName) {
            case "float" -> value.isFloat() || Double.compare(value.floatValue(), value.doubleValue()) == 0;
            case "double" ->
                value.isFloat()
                        || value.isDouble()
                        || (Double.isFinite(value.doubleValue())
                                && BigDecimal.valueOf(value.doubleValue()).compareTo(value.decimalValue()) == 0);
            case "BigDecimal" ->
                value.isBigDecimal() || value.isIntegralNumber() || Double.isFinite(value.doubleValue());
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
