package dev.muster.runtime.view;

import dev.muster.persistence.view.ViewStore.Range;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds the index that serves a query, and the ranges of its keys that contain exactly the matching rows. An index fits
 * if it starts with the {@code matched} fields in any order, and continues with the {@code ordered} ones.
 */
final class QueryPlanner {
    static final int MAX_RANGES = 100;

    private final ViewDefinition<?> view;
    private final Map<String, FieldFilter> filters;

    /** The fields that are compared with values and do not take part in the order. */
    private final List<String> matched;

    /** The fields that decide the order: those with several values, then the one with a range, then any others. */
    private final List<String> ordered = new ArrayList<>();

    private QueryPlanner(ViewDefinition<?> view, Map<String, FieldFilter> filters, List<String> sortFields) {
        this.view = view;
        this.filters = filters;
        sortFields.stream()
                .distinct()
                .filter(field -> !filterOf(field).isConstant())
                .forEach(ordered::add);
        this.matched = filters.keySet().stream()
                .filter(field -> filterOf(field).hasValues() && !ordered.contains(field))
                .toList();
    }

    /**
     * Plans a query.
     *
     * @param filters by the name of the field, in the order of the conditions
     * @param token selects the index that it was made for, which an earlier release may have preferred; or empty
     * @throws IllegalArgumentException if no index serves it
     */
    static QueryPlan plan(
            ViewDefinition<?> view,
            Map<String, FieldFilter> filters,
            List<String> sortFields,
            boolean isDescending,
            String token) {
        QueryPlanner planner = new QueryPlanner(view, filters, sortFields);
        planner.placeRangeField();
        List<Integer> indexes = planner.findIndexes();
        QueryPlan preferred = planner.planFor(indexes.get(0), isDescending);
        return token.isEmpty() || preferred.accepts(token)
                ? preferred
                : indexes.stream()
                        .skip(1)
                        .map(index -> planner.planFor(index, isDescending))
                        .filter(plan -> plan.accepts(token))
                        .findFirst()
                        .orElse(preferred);
    }

    private QueryPlan planFor(int index, boolean isDescending) {
        List<? extends RowField<?>> fields = fieldsOf(index);
        return new QueryPlan(
                view.name(),
                index,
                fields.stream().map(RowField::describe).collect(Collectors.joining(",")),
                rangesOf(fields),
                isDescending);
    }

    private FieldFilter filterOf(String field) {
        return filters.getOrDefault(field, FieldFilter.ANY);
    }

    private void placeRangeField() {
        List<String> ranged = filters.keySet().stream()
                .filter(field -> !filterOf(field).hasValues())
                .toList();
        if (ranged.size() > 1) {
            throw refuse("an index serves a range on only one field, and this query has ranges on " + ranged);
        }
        int position = (int)
                ordered.stream().takeWhile(field -> filterOf(field).hasValues()).count();
        if (!ranged.isEmpty() && position == ordered.size()) {
            ordered.add(ranged.get(0));
        }
        for (String field : filters.keySet()) {
            if (!matched.contains(field)
                    && (ranged.contains(field)
                            ? ordered.indexOf(field) != position
                            : ordered.indexOf(field) > position)) {
                throw refuse("no index can filter by [" + field + "] while it sorts by [" + ordered.get(position)
                        + "]; sort by [" + field
                        + "] first, or add a field to the row that can be compared with is(...)");
            }
        }
    }

    /** Returns the indexes that fit. The shortest, whose remaining fields influence the order least, comes first. */
    private List<Integer> findIndexes() {
        List<Integer> indexes = IntStream.rangeClosed(0, view.indexes().size())
                .filter(this::fits)
                .boxed()
                .sorted(Comparator.comparingInt(index -> fieldsOf(index).size()))
                .toList();
        if (indexes.isEmpty()) {
            throw refuseWithoutIndex();
        }
        return indexes;
    }

    private List<? extends RowField<?>> fieldsOf(int index) {
        return index == 0 ? List.of() : view.indexes().get(index - 1);
    }

    private boolean fits(int index) {
        List<String> names = fieldsOf(index).stream().map(RowField::name).toList();
        int used = matched.size() + ordered.size();
        return names.size() >= used
                && Set.copyOf(matched).containsAll(names.subList(0, matched.size()))
                && names.subList(matched.size(), used).equals(ordered);
    }

    private List<Range> rangesOf(List<? extends RowField<?>> index) {
        List<Range> ranges = List.of(new Range(new byte[0], new byte[0], 0));
        int position = 0;
        for (; position < index.size() && filterOf(index.get(position).name()).hasValues(); position++) {
            List<byte[]> values = filterOf(index.get(position).name()).values();
            if ((long) ranges.size() * values.size() > MAX_RANGES) {
                throw refuse("its in(...) conditions must have at most " + MAX_RANGES + " combinations of values");
            }
            boolean isMatched = position < matched.size();
            ranges = ranges.stream()
                    .flatMap(range -> values.stream().map(value -> {
                        byte[] prefix = KeyEncoding.concat(range.from(), value);
                        return new Range(prefix, prefix, isMatched ? prefix.length : range.prefixLength());
                    }))
                    .toList();
        }
        FieldFilter last =
                position < index.size() ? filterOf(index.get(position).name()) : FieldFilter.ANY;
        return ranges.stream()
                .map(range -> new Range(
                        KeyEncoding.concat(range.from(), last.from()),
                        KeyEncoding.concat(range.from(), last.to()),
                        range.prefixLength()))
                .toList();
    }

    private IllegalArgumentException refuseWithoutIndex() {
        List<String> fields = new ArrayList<>(matched);
        fields.addAll(ordered);
        if (fields.size() > ViewDefinition.MAX_FIELDS_PER_INDEX) {
            return refuse("it uses " + fields.size() + " fields, and an index has at most "
                    + ViewDefinition.MAX_FIELDS_PER_INDEX);
        }
        return refuse("it has no suitable index; add this to the view: "
                + fields.stream()
                        .map(field -> view.rowClass().getSimpleName() + "::" + field)
                        .collect(Collectors.joining(", ", ".index(", ")")));
    }

    private IllegalArgumentException refuse(String reason) {
        return new IllegalArgumentException("cannot run this query of the view [" + view.name() + "]: " + reason);
    }
}
