package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import dev.muster.sharding.foundation.schema.UnreadComponent;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Copies the components that this release lacks from a stored state into the state that replaces it, at any depth.
 *
 * <p>A record that is a component or the value of a map entry continues the one that had that name or key. An element
 * has no name, so it continues an equal element of the same list or set. What is left continues an equal record that is
 * left anywhere else, which has then been moved. If a record is still left over and the new state has gained one of its
 * type, it may have been changed or replaced, and nothing shows which. The write is then refused if that would lose a
 * newer release's value. If no record of its type was gained, it has been deleted.
 */
final class PreservedComponents {
    private final String storedName;
    private final Predicate<UnreadComponent> isKept;
    private final Predicate<UnreadComponent> isRequired;
    private final List<StoredPart> lost = new ArrayList<>();
    private final List<StoredPart> gained = new ArrayList<>();
    private boolean hasCopied;

    private PreservedComponents(
            String storedName, Predicate<UnreadComponent> isKept, Predicate<UnreadComponent> isRequired) {
        this.storedName = storedName;
        this.isKept = isKept;
        this.isRequired = isRequired;
    }

    /** Returns the first component with a value that this release lacks and that matches, in a value of its shape. */
    static Optional<UnreadComponent> findUnknown(
            String storedName, StoredPart value, Predicate<UnreadComponent> condition) {
        List<UnreadComponent> found = new ArrayList<>();
        value.forEachRecord(record -> {
            found.addAll(unknownIn(storedName, record, condition));
            return found.isEmpty();
        });
        return found.stream().findFirst();
    }

    private static List<UnreadComponent> unknownIn(
            String storedName, StoredPart record, Predicate<UnreadComponent> condition) {
        return record.unknownComponents().entrySet().stream()
                .filter(component -> !ReadabilityChecker.isEmptyValue(component.getValue()))
                .map(component -> new UnreadComponent(storedName, nameOf(record), component.getKey()))
                .filter(condition)
                .toList();
    }

    /**
     * Adds the unknown components of {@code stored} to {@code next}, and returns whether there were any.
     *
     * @param isKept selects the components to copy
     * @param isRequired selects those of them whose values must not be lost
     * @throws ReleaseMismatchException if such a value has no certain place in {@code next}
     */
    static boolean copy(
            String storedName,
            StoredPart stored,
            StoredPart next,
            Predicate<UnreadComponent> isKept,
            Predicate<UnreadComponent> isRequired) {
        PreservedComponents copier = new PreservedComponents(storedName, isKept, isRequired);
        copier.continueAt(stored, next);
        copier.followMoves();
        return copier.hasCopied;
    }

    private void continueAt(StoredPart stored, StoredPart next) {
        if (!stored.shape().equals(next.shape())) {
            lost.add(stored);
            gained.add(next);
        } else if (stored.shape() instanceof ValueShape.Sequence) {
            continueElements(stored, next);
        } else {
            stored.unknownComponents().forEach((name, value) -> {
                if (isKept.test(new UnreadComponent(storedName, nameOf(stored), name))) {
                    ((ObjectNode) next.value()).set(name, value);
                    hasCopied = true;
                }
            });
            Map<String, StoredPart> successors = next.children();
            stored.children().forEach((name, child) -> {
                StoredPart successor = successors.remove(name);
                if (successor == null) {
                    lost.add(child);
                } else {
                    continueAt(child, successor);
                }
            });
            gained.addAll(successors.values());
        }
    }

    private void continueElements(StoredPart stored, StoredPart next) {
        Map<String, Deque<StoredPart>> successors =
                groupByContent(next.children().values());
        groupByContent(stored.children().values()).forEach((content, equal) -> {
            Deque<StoredPart> remaining = successors.getOrDefault(content, new ArrayDeque<>());
            if (!remaining.isEmpty() && remaining.size() < equal.size()) {
                requireInterchangeable(equal);
            }
            while (!equal.isEmpty() && !remaining.isEmpty()) {
                continueAt(equal.remove(), remaining.remove());
            }
            lost.addAll(equal);
        });
        successors.values().forEach(gained::addAll);
    }

    private static Map<String, Deque<StoredPart>> groupByContent(Iterable<StoredPart> parts) {
        Map<String, Deque<StoredPart>> groups = new LinkedHashMap<>();
        parts.forEach(part -> groups.computeIfAbsent(part.knownContent(), first -> new ArrayDeque<>())
                .add(part));
        return groups;
    }

    /** Nothing shows which of several equal records remain, so they must not differ in a newer release's values. */
    private void requireInterchangeable(Deque<StoredPart> equal) {
        Set<List<JsonNode>> variants = new HashSet<>();
        for (StoredPart part : equal) {
            List<JsonNode> values = new ArrayList<>();
            part.forEachRecord(record -> {
                unknownIn(storedName, record, isRequired)
                        .forEach(component -> values.add(record.value().get(component.name())));
                return true;
            });
            variants.add(values);
        }
        if (variants.size() > 1) {
            equal.forEach(part -> findUnknown(storedName, part, isRequired).ifPresent(PreservedComponents::refuse));
        }
    }

    private void followMoves() {
        List<StoredPart> lostRecords = new ArrayList<>();
        lost.forEach(part -> part.forEachRecord(lostRecords::add));
        Map<String, Deque<StoredPart>> sources = groupByContent(lostRecords);
        Set<ValueShape> gainedShapes = new HashSet<>();
        Set<String> movedContents = new HashSet<>();
        for (StoredPart part : List.copyOf(gained)) {
            part.forEachRecord(record -> {
                String content = record.knownContent();
                StoredPart source =
                        sources.getOrDefault(content, new ArrayDeque<>()).peek();
                if (source == null) {
                    gainedShapes.add(record.shape());
                    return true;
                }
                movedContents.add(content);
                source.forEachRecord(moved -> Objects.requireNonNull(sources.get(moved.knownContent()))
                        .removeIf(other -> isSame(other, moved)));
                continueAt(source, record);
                return false;
            });
        }
        Map<String, Deque<StoredPart>> all = groupByContent(lostRecords);
        sources.forEach((content, left) -> {
            if (!left.isEmpty() && movedContents.contains(content)) {
                requireInterchangeable(Objects.requireNonNull(all.get(content)));
            }
            left.stream()
                    .filter(record -> gainedShapes.contains(record.shape()))
                    .flatMap(record -> unknownIn(storedName, record, isRequired).stream())
                    .findFirst()
                    .ifPresent(PreservedComponents::refuse);
        });
    }

    @SuppressWarnings("ReferenceEquality") // Equal records in different places are different records.
    private static boolean isSame(StoredPart one, StoredPart other) {
        return one.value() == other.value();
    }

    static void refuse(UnreadComponent component) {
        throw new ReleaseMismatchException("a newer release has stored a value in the component " + component.name()
                + " of " + component.recordName() + ", which this change would lose; deploy that release again, or "
                + component.dropRemedy());
    }

    private static String nameOf(StoredPart record) {
        return ((ValueShape.Struct) record.shape()).name();
    }
}
