package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether a write has edited a record, or has put another record in its place (ADR 19).
 *
 * <p>A record is replaced if it had values and none survives. Null, 0, false and empty texts or collections are not
 * values here, because unrelated records share them. Setting a single component is an edit even if the record has no
 * other, as with a balance, unless the component is cleared.
 */
final class RecordReplacement {
    private static final StoredPart MISSING = new StoredPart(ValueShape.Scalar.VOID, MissingNode.getInstance());

    private RecordReplacement() {}

    static boolean isReplaced(StoredPart stored, StoredPart next) {
        if (!hasValue(stored) || sharesValue(stored, next)) {
            return false;
        }
        Map<String, StoredPart> before = stored.children();
        Map<String, StoredPart> after = next.children();
        Set<String> names = new LinkedHashSet<>(before.keySet());
        names.addAll(after.keySet());
        names.removeIf(name -> !isOverwritten(before.getOrDefault(name, MISSING), after.getOrDefault(name, MISSING)));
        return names.size() > 1
                || !stored.shape().equals(next.shape())
                || names.stream()
                        .allMatch(name ->
                                isCleared(before.getOrDefault(name, MISSING), after.getOrDefault(name, MISSING)));
    }

    /**
     * Returns whether a record has a text, a UUID or a collection, which may name an owner. A state without one, such as a count and a sum,
     * is identified by its entity alone, and so is never replaced.
     */
    static boolean hasIdentifier(StoredPart record) {
        return hasIdentifier(record.shape(), record.value());
    }

    private static boolean hasIdentifier(ValueShape declared, JsonNode value) {
        if (value.isMissingNode() || ReadabilityChecker.isEmptyValue(value)) {
            return false;
        }
        ValueShape shape = declared instanceof ValueShape.OrNull nullable ? nullable.value() : declared;
        if (shape instanceof ValueShape.Struct struct) {
            return struct.properties().entrySet().stream()
                    .anyMatch(property -> hasIdentifier(
                            property.getValue().shape(), PresenceMarks.unmark(value.path(property.getKey()))));
        }
        return shape == ValueShape.Scalar.STRING || shape == ValueShape.Scalar.UUID || value.isContainerNode();
    }

    /** The parts share no value. An empty collection that gains elements has only grown. */
    private static boolean isOverwritten(StoredPart stored, StoredPart next) {
        return hasValue(stored) || (hasValue(next) && !stored.value().isContainerNode());
    }

    /** Removing a nested record or a collection deletes that part, and not the record that contains it. */
    private static boolean isCleared(StoredPart stored, StoredPart next) {
        return !stored.value().isContainerNode()
                && !hasValue(next)
                && !next.value().isNumber()
                && !next.value().isBoolean();
    }

    private static boolean hasValue(StoredPart part) {
        return part.shape() instanceof ValueShape.Struct
                ? part.children().values().stream().anyMatch(RecordReplacement::hasValue)
                : !ReadabilityChecker.isEmptyValue(part.value());
    }

    private static boolean sharesValue(StoredPart stored, StoredPart next) {
        Map<String, StoredPart> before = stored.children();
        Map<String, StoredPart> after = next.children();
        if (stored.shape() instanceof ValueShape.Struct) {
            return before.entrySet().stream()
                    .anyMatch(child -> sharesValue(child.getValue(), after.getOrDefault(child.getKey(), MISSING)));
        } else if (stored.shape() instanceof ValueShape.Dictionary) {
            return before.keySet().stream().anyMatch(after::containsKey);
        } else if (stored.shape() instanceof ValueShape.Sequence) {
            Set<String> elements =
                    after.values().stream().map(StoredPart::identity).collect(Collectors.toSet());
            return before.entrySet().stream()
                    .anyMatch(element -> elements.contains(element.getValue().identity())
                            || sharesValue(element.getValue(), after.getOrDefault(element.getKey(), MISSING)));
        }
        return hasValue(stored) && isSameScalar(stored.value(), next.value());
    }

    /** The other release may have stored a number with another numeric type. */
    private static boolean isSameScalar(JsonNode stored, JsonNode next) {
        return (isFinite(stored) && isFinite(next))
                ? stored.decimalValue().compareTo(next.decimalValue()) == 0
                : stored.equals(next);
    }

    private static boolean isFinite(JsonNode value) {
        return value.isNumber() && Double.isFinite(value.doubleValue());
    }
}
