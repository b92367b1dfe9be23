package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import dev.muster.sharding.foundation.schema.UnreadComponent;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the components that this release lacks from a stored state into the state that replaces it, at any depth.
 *
 * <p>A record continues the one that had its name or key, or an equal element of its list or set. A record that has
 * left its place continues as an equal one that has appeared in a new place. In every other case in which a record may
 * live on, nothing shows where, so the write is refused if that would lose or misplace a newer release's value.
 *
 * <p>The same applies to a record that looks {@linkplain RecordReplacement replaced}, to a state that was reset, and to
 * all records inside them. They inherit nothing, but the write may have been an edit, so the value is not dropped either.
 */
final class PreservedComponents {
    private final String storedName;
    private final Rules rules;
    private final StoredPart root;

    /** The records that have changed under their name or key, and the parts without a counterpart. */
    private final List<Step> changed = new ArrayList<>();

    private final List<Placed> lost = new ArrayList<>();
    private final List<Placed> gained = new ArrayList<>();
    private boolean hasCopied;

    /**
     * What is known about the components that this release lacks.
     *
     * @param isKept selects those to copy
     * @param isRequired selects the values that must not be lost
     * @param hasPlace selects those that a newer release is known to have
     * @param isBuiltIn selects the names of Muster's own records, which no handler replaces
     */
    record Rules(
            Predicate<UnreadComponent> isKept,
            BiPredicate<UnreadComponent, JsonNode> isRequired,
            Predicate<UnreadComponent> hasPlace,
            Predicate<String> isBuiltIn) {}

    private record Step(StoredPart stored, StoredPart next, boolean isReplaced) {}

    /** @param map identifies the map of which the part is a value; null if it is not one */
    private record Placed(StoredPart part, @Nullable Object map) {}

    private PreservedComponents(String storedName, StoredPart root, Rules rules) {
        this.root = root;
        this.storedName = storedName;
        this.rules = rules;
    }

    /** Returns the first component that this release lacks and whose value matches, in a value of its shape. */
    static Optional<UnreadComponent> findUnknown(
            String storedName, StoredPart value, BiPredicate<UnreadComponent, JsonNode> condition) {
        List<UnreadComponent> found = new ArrayList<>();
        value.forEachRecord(record -> {
            found.addAll(unknownIn(storedName, record, condition));
            return found.isEmpty();
        });
        return found.stream().findFirst();
    }

    private static List<UnreadComponent> unknownIn(
            String storedName, StoredPart record, BiPredicate<UnreadComponent, JsonNode> condition) {
        return record.unknownComponents().keySet().stream()
                .filter(name -> !isInitial(record, name))
                .map(name -> new UnreadComponent(storedName, nameOf(record), name))
                .filter(component -> condition.test(component, record.value().get(component.name())))
                .toList();
    }

    /**
     * Adds the unknown components of {@code stored} to {@code next}, and returns whether there were any.
     *
     * @param isInitial whether {@code next} equals the entity's initial state
     * @throws ReleaseMismatchException if a required value has no certain place in {@code next}
     */
    static boolean copy(String storedName, StoredPart stored, StoredPart next, boolean isInitial, Rules rules) {
        PreservedComponents copier = new PreservedComponents(storedName, stored, rules);
        copier.continueAt(stored, next, isInitial && !stored.knownContent().equals(next.knownContent()));
        copier.followMoves(stored);
        return copier.hasCopied;
    }

    private void continueAt(StoredPart stored, StoredPart next, boolean isInReplaced) {
        if (stored.shape() instanceof ValueShape.Struct && next.shape() instanceof ValueShape.Struct) {
            boolean isEqual = stored.knownContent().equals(next.knownContent());
            boolean isReplaced = isInReplaced
                    || (!isEqual
                            && !rules.isBuiltIn().test(nameOf(stored))
                            && RecordReplacement.isReplaced(stored, next)
                            && (!stored.equals(root) || RecordReplacement.hasIdentifier(stored)));
            if (isEqual) {
                copyOwnValues(stored, next, isReplaced);
            } else {
                changed.add(new Step(stored, next, isReplaced));
            }
            continueChildren(stored, next, null, isReplaced);
        } else if (!stored.shape().equals(next.shape())) {
            lost.add(new Placed(stored, null));
            gained.add(new Placed(next, null));
        } else if (stored.shape() instanceof ValueShape.Sequence) {
            continueElements(stored, next, isInReplaced);
        } else {
            continueChildren(stored, next, new Object(), isInReplaced);
        }
    }

    /** Another variant of a sealed type gets only the components that the newer release has given it too. */
    private void copyOwnValues(StoredPart stored, StoredPart next, boolean isReplaced) {
        Predicate<UnreadComponent> isCopied = stored.shape().equals(next.shape()) ? rules.isKept() : rules.hasPlace();
        stored.unknownComponents().forEach((name, value) -> {
            UnreadComponent component = new UnreadComponent(storedName, nameOf(next), name);
            if (!isCopied.test(component)) {
                return;
            }
            if (!isReplaced) {
                if (isInitial(stored, name)) {
                    ((ObjectNode) next.value()).putNull(ReadabilityChecker.initialNoteOf(name));
                }
                ((ObjectNode) next.value()).set(name, value);
                hasCopied = true;
            } else if (!isInitial(stored, name) && rules.isRequired().test(component, value)) {
                throw refusalOf(component);
            }
        });
    }

    private void continueChildren(StoredPart stored, StoredPart next, @Nullable Object map, boolean isInReplaced) {
        Map<String, StoredPart> successors = next.children();
        stored.children().forEach((name, child) -> {
            StoredPart successor = successors.remove(name);
            if (successor == null) {
                lost.add(new Placed(child, map));
            } else {
                continueAt(child, successor, isInReplaced);
            }
        });
        successors.values().forEach(child -> gained.add(new Placed(child, map)));
    }

    private void continueElements(StoredPart stored, StoredPart next, boolean isInReplaced) {
        Map<String, Deque<StoredPart>> successors =
                groupBy(StoredPart::identity, next.children().values());
        groupBy(StoredPart::identity, stored.children().values()).forEach((content, equal) -> {
            Deque<StoredPart> remaining = successors.getOrDefault(content, new ArrayDeque<>());
            if (!remaining.isEmpty() && remaining.size() < equal.size()) {
                requireInterchangeable(equal);
            }
            while (!equal.isEmpty() && !remaining.isEmpty()) {
                continueAt(equal.remove(), remaining.remove(), isInReplaced);
            }
            equal.forEach(part -> lost.add(new Placed(part, null)));
        });
        successors.values().forEach(parts -> parts.forEach(part -> gained.add(new Placed(part, null))));
    }

    private static Map<String, Deque<StoredPart>> groupBy(
            Function<StoredPart, String> key, Iterable<StoredPart> parts) {
        Map<String, Deque<StoredPart>> groups = new LinkedHashMap<>();
        parts.forEach(part -> groups.computeIfAbsent(key.apply(part), first -> new ArrayDeque<>())
                .add(part));
        return groups;
    }

    /** Nothing shows which of several equal records remain, so they must not differ in a newer release's values. */
    private void requireInterchangeable(Deque<StoredPart> equal) {
        Set<List<JsonNode>> variants = new HashSet<>();
        for (StoredPart part : equal) {
            List<JsonNode> values = new ArrayList<>();
            part.forEachRecord(record -> {
                unknownIn(storedName, record, rules.isRequired())
                        .forEach(component -> values.add(record.value().get(component.name())));
                return true;
            });
            variants.add(values);
        }
        if (variants.size() > 1) {
            equal.forEach(this::requireNoValueIn);
        }
    }

    private void followMoves(StoredPart stored) {
        List<StoredPart> leavers = new ArrayList<>();
        IdentityHashMap<JsonNode, @Nullable Object> formerMaps = new IdentityHashMap<>();
        lost.forEach(placed -> placed.part().forEachRecord(record -> {
            leavers.add(record);
            formerMaps.put(record.value(), placed.map());
            return false;
        }));
        Map<String, Deque<StoredPart>> sources = groupBy(StoredPart::knownContent, leavers);
        Set<JsonNode> moved = Collections.newSetFromMap(new IdentityHashMap<>());
        List<StoredPart> arrivals = new ArrayList<>();
        for (Placed placed : List.copyOf(gained)) {
            placed.part().forEachRecord(record -> {
                Deque<StoredPart> equal = sources.get(record.knownContent());
                if (equal == null || equal.isEmpty()) {
                    return arrivals.add(record);
                }
                requireInterchangeable(equal);
                if (placed.map() != null
                        && placed.map().equals(formerMaps.get(equal.element().value()))) {
                    requireNoValueIn(equal.element()); // Its key has changed, or the new entry is equal by chance.
                }
                moved.add(equal.element().value());
                continueAt(equal.remove(), record, false);
                return false;
            });
        }
        continueChanged(stored, arrivals);
        lost.forEach(placed -> placed.part().forEachRecord(record -> {
            boolean isGone = !moved.contains(record.value());
            if (isGone) {
                requireDeleted(record, arrivals);
            }
            return isGone;
        }));
    }

    /** A new record that equals a stored one, or a changed one that equals one that has gone, may be that record or not. */
    private void continueChanged(StoredPart stored, List<StoredPart> arrivals) {
        Set<String> appeared = contentsOf(arrivals.stream());
        Set<String> results = contentsOf(changed.stream().map(Step::next));
        List<StoredPart> vacated =
                new ArrayList<>(changed.stream().map(Step::stored).toList());
        lost.forEach(placed -> placed.part().forEachRecord(vacated::add));
        stored.forEachRecord(record -> {
            if (!appeared.isEmpty() && appeared.contains(record.knownContent())) {
                requireNoValueIn(record);
            }
            return !appeared.isEmpty();
        });
        vacated.stream()
                .filter(record -> results.contains(record.knownContent()))
                .forEach(this::requireNoValueIn);
        Set<String> gone = contentsOf(vacated.stream());
        for (Step step : changed) {
            String before = step.stored().knownContent();
            if (appeared.contains(before)
                    || results.contains(before)
                    || gone.contains(step.next().knownContent())) {
                requireNoValueIn(step.stored());
            } else {
                copyOwnValues(step.stored(), step.next(), step.isReplaced());
            }
        }
    }

    /** A record may live on as a new one that could hold its value. */
    private void requireDeleted(StoredPart departure, List<StoredPart> arrivals) {
        for (UnreadComponent component : unknownIn(storedName, departure, rules.isRequired())) {
            for (StoredPart arrival : arrivals) {
                if (arrival.shape().equals(departure.shape())
                        || rules.hasPlace().test(new UnreadComponent(storedName, nameOf(arrival), component.name()))) {
                    throw refusalOf(component);
                }
            }
        }
    }

    private static Set<String> contentsOf(Stream<StoredPart> records) {
        return records.map(StoredPart::knownContent).collect(Collectors.toSet());
    }

    private void requireNoValueIn(StoredPart part) {
        findUnknown(storedName, part, rules.isRequired()).ifPresent(component -> {
            throw refusalOf(component);
        });
    }

    static ReleaseMismatchException refusalOf(UnreadComponent component) {
        return new ReleaseMismatchException("a newer release has stored a value in the component " + component.name()
                + " of " + component.recordName() + ", which this change would lose; deploy that release again, or "
                + component.dropRemedy());
    }

    private static String nameOf(StoredPart record) {
        return ((ValueShape.Struct) record.shape()).name();
    }

    private static boolean isInitial(StoredPart record, String name) {
        return record.value().has(ReadabilityChecker.initialNoteOf(name));
    }
}
